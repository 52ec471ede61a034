package check_test

import (
	"cmp"
	"crypto/tls"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
)

const url = "http://10.0.0.2:80/health"

func TestHTTPStatus(t *testing.T) {
	inWorld(t, func(w *world) {
		code := 0
		w.serve(":80", func(rw http.ResponseWriter, r *http.Request) {
			rw.WriteHeader(code)
			_, _ = io.WriteString(rw, "I am "+r.URL.Path)
		})
		for _, c := range []struct {
			code   int
			status string
			line   string
		}{
			{200, api.HealthPassing, "200 OK"}, {201, api.HealthPassing, "201 Created"}, {299, api.HealthPassing, "299 "},
			{429, api.HealthWarning, "429 Too Many Requests"}, {300, api.HealthCritical, "300 Multiple Choices"},
			{404, api.HealthCritical, "404 Not Found"}, {503, api.HealthCritical, "503 Service Unavailable"},
		} {
			code = c.code
			r := w.firstResult(api.CheckDefinition{HTTP: url})
			if want := "HTTP GET " + url + ": " + strings.TrimSpace(c.line); c.code == 299 {
				if r.status != c.status || !strings.HasPrefix(r.output, want) ||
					!strings.HasSuffix(r.output, " Output: I am /health") {
					t.Errorf("check result = %+v, want %s with %q and the response body", r, c.status, want)
				}
				continue
			}
			w.wantResult(r, c.status, "HTTP GET "+url+": "+c.line+" Output: I am /health")
		}
	})
}

func TestHTTPRequest(t *testing.T) {
	inWorld(t, func(w *world) {
		var got *http.Request
		var body []byte
		w.serve(":80", func(_ http.ResponseWriter, r *http.Request) {
			got = r
			body, _ = io.ReadAll(r.Body)
		})
		w.firstResult(api.CheckDefinition{HTTP: url})
		w.lab.Quiesce()
		h := got.Header
		if got.Method != "GET" || got.Host != "10.0.0.2:80" || h.Get("User-Agent") != "Consul Health Check" ||
			h.Get("Accept") != "text/plain, text/*, */*" || h.Get("Connection") != "close" || len(body) > 0 {
			t.Errorf("request = %s %s %v %q, want a GET with the default headers and no body", got.Method, got.Host,
				h, body)
		}
		r := w.firstResult(api.CheckDefinition{HTTP: url, Method: "POST", Body: "ping", Header: map[string][]string{
			"Host": {"web.test"}, "X-Test": {"a", "b"}, "user-agent": {"me"},
		}})
		w.wantResult(r, api.HealthPassing, "HTTP POST "+url+": 200 OK Output: ")
		h = got.Header
		if got.Method != "POST" || got.Host != "web.test" || strings.Join(h["X-Test"], " ") != "a b" ||
			len(h["User-Agent"]) != 1 || h.Get("User-Agent") != "me" || string(body) != "ping" {
			t.Errorf("request = %s %s %v %q, want the method, host, headers and body of the definition",
				got.Method, got.Host, h, body)
		}
	})
}

func TestHTTPRedirect(t *testing.T) {
	inWorld(t, func(w *world) {
		w.serve(":80", func(rw http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/health" {
				http.Redirect(rw, r, "/moved", http.StatusFound)
			}
		})
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: url}), api.HealthPassing,
			"HTTP GET "+url+": 200 OK Output: ")
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: url, DisableRedirects: true}), api.HealthCritical,
			"HTTP GET "+url+": 302 Found Output: <a href=\"/moved\">Found</a>.\n\n")
	})
}

func TestHTTPKeepsEndOfLongResponse(t *testing.T) {
	inWorld(t, func(w *world) {
		w.serve(":80", func(rw http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(rw, strings.Repeat("x", 100_000)+strings.Repeat("y", 4000))
		})
		const prefix = "HTTP GET " + url + ": 200 OK Output: "
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: url}), api.HealthPassing,
			prefix+strings.Repeat("x", 96)+strings.Repeat("y", 4000))
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: url, OutputMaxSize: 10}), api.HealthPassing,
			prefix+strings.Repeat("y", 10))
		w.config.OutputMaxSize = 5
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: url, OutputMaxSize: 10}), api.HealthPassing,
			prefix+strings.Repeat("y", 5))
	})
}

func TestHTTPTimeout(t *testing.T) {
	inWorld(t, func(w *world) {
		w.serve(":80", func(rw http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		const wantOutput = `Get "` + url + `": context deadline exceeded`
		for _, timeout := range []time.Duration{0, 3 * time.Second} {
			k := w.start(api.CheckDefinition{HTTP: url, Interval: time.Second, Timeout: timeout})
			w.wantResult(<-w.results, api.HealthCritical, wantOutput)
			before := time.Now()
			w.wantResult(<-w.results, api.HealthCritical, wantOutput)
			want := time.Second + timeout
			if timeout == 0 {
				want = 11 * time.Second
			}
			if took := time.Since(before); took != want {
				w.Errorf("timeout %v: time between results = %v, want %v", timeout, took, want)
			}
			w.stopPromptly(k)
		}
	})
}

func TestHTTPEndlessResponse(t *testing.T) {
	inWorld(t, func(w *world) {
		w.serve(":80", func(rw http.ResponseWriter, r *http.Request) {
			for r.Context().Err() == nil {
				_, _ = io.WriteString(rw, strings.Repeat("z", 1000))
				_ = http.NewResponseController(rw).Flush()
				select {
				case <-time.After(100 * time.Millisecond):
				case <-r.Context().Done():
				}
			}
		})
		r := w.firstResult(api.CheckDefinition{HTTP: url, Timeout: 20 * time.Second})
		w.wantResult(r, api.HealthPassing, "HTTP GET "+url+": 200 OK Output: "+strings.Repeat("z", 4096))
	})
}

func TestHTTPRequestErrors(t *testing.T) {
	inWorld(t, func(w *world) {
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: url}), api.HealthCritical,
			`Get "`+url+`": dial tcp 10.0.0.2:80: connect: connection refused`)
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: "http://%"}), api.HealthCritical,
			`parse "http://%": invalid URL escape "%"`)
		w.target.Cut()
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: url}), api.HealthCritical,
			`Get "`+url+`": context deadline exceeded`)
		w.target.Heal()
	})
}

func TestHTTPOverTLS(t *testing.T) {
	inWorld(t, func(w *world) {
		certificate, pool := w.certificate()
		protocol := ""
		w.serve(":443", func(_ http.ResponseWriter, r *http.Request) { protocol = r.Proto }, certificate)
		const url = "https://10.0.0.2:443/"
		wantOutput := "HTTP GET " + url + ": 200 OK Output: "
		if r := w.firstResult(api.CheckDefinition{HTTP: url}); r.status != api.HealthCritical ||
			!strings.Contains(r.output, "certificate") {
			t.Errorf("result with an unknown CA = %+v, want a certificate error", r)
		}
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: url, TLSSkipVerify: true}), api.HealthPassing, wantOutput)
		w.config.TLS = &tls.Config{RootCAs: pool}
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: url}), api.HealthPassing, wantOutput)
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: url, TLSServerName: "web.test"}), api.HealthPassing,
			wantOutput)
		if protocol != "HTTP/2.0" {
			t.Errorf("protocol = %s, want HTTP/2.0", protocol)
		}
		if r := w.firstResult(api.CheckDefinition{HTTP: url,
			TLSServerName: "other.test"}); r.status != api.HealthCritical || !strings.Contains(r.output, "other.test") {
			t.Errorf("result with another server name = %+v, want an error that names it", r)
		}
		if w.config.TLS.ServerName != "" || w.config.TLS.InsecureSkipVerify {
			t.Errorf("after the checks, Config.TLS has ServerName %q and InsecureSkipVerify %t, want them unset",
				w.config.TLS.ServerName, w.config.TLS.InsecureSkipVerify)
		}
	})
}

func TestStopHTTPCheckDuringRequest(t *testing.T) {
	for _, c := range []struct {
		name, url string
		prepare   func(*world)
	}{
		{"waiting for the response", url, func(w *world) {
			w.serve(":80", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		}},
		{"reading the body", url, func(w *world) {
			w.serve(":80", func(rw http.ResponseWriter, r *http.Request) {
				_ = http.NewResponseController(rw).Flush()
				<-r.Context().Done()
			})
		}},
		{"TLS handshake", "https://10.0.0.2:80/", func(w *world) { w.serveSilently(":80") }},
		{"dialing", url, func(w *world) {
			w.target.Cut()
			w.Cleanup(func() { w.target.Heal() })
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				c.prepare(w)
				k := w.start(api.CheckDefinition{HTTP: c.url, Interval: time.Second, Timeout: time.Hour})
				time.Sleep(2 * time.Second)
				w.stopPromptly(k)
			})
		})
	}
}

func TestHTTPHandshakeTimeout(t *testing.T) {
	inWorld(t, func(w *world) {
		w.serveSilently(":443")
		w.wantResult(w.firstResult(api.CheckDefinition{HTTP: "https://10.0.0.2:443/"}), api.HealthCritical,
			`Get "https://10.0.0.2:443/": context deadline exceeded`)
	})
}

func TestHTTPOutputHidesCredentials(t *testing.T) {
	inWorld(t, func(w *world) {
		var requested string
		w.serve(":80", func(_ http.ResponseWriter, r *http.Request) {
			user, password, _ := r.BasicAuth()
			requested = user + password + r.URL.RawQuery
		})
		for _, c := range []struct{ url, want string }{ // want is empty if the URL is shown as it is
			{"http://monitor:s3cret@HOST/health", "http://***@HOST/health"},
			{"http://s3cret@HOST", "http://***@HOST"},
			{"http://monitor:s3cret@s3cret@HOST/a@b", "http://***@HOST/a@b"},
			{"http://HOST/?token=s3cret&full=1&X-Amz-Signature=s3cret", "http://HOST/?token=***&full=1&X-Amz-Signature=***"},
			{"http://HOST/?api_key=s3cret&apiKey2=s3cret&code=s3cret", "http://HOST/?api_key=***&apiKey2=***&code=***"},
			{"http://HOST/?user=a;PASSWORD=s3cret#s3cret", "http://HOST/?user=***"},
			{"http://HOST/?db=postgres://app:s3cret@db/app", "http://HOST/?db=***"},
			{"http://HOST/?passing=true&author=ops&keyspace=users&design=2&errorcode=500", ""},
			{"http://HOST/@scope?mail=ops@example.test&target=http://db&to=a@b", ""},
		} {
			at := func(url, host string) string { return strings.Replace(url, "HOST", host, 1) }
			want := cmp.Or(c.want, c.url)
			w.wantResult(w.firstResult(api.CheckDefinition{HTTP: at(c.url, "10.0.0.2")}), api.HealthPassing,
				"HTTP GET "+at(want, "10.0.0.2")+": 200 OK Output: ")
			if c.want != "" && !strings.Contains(requested, "s3cret") {
				t.Errorf("the check of %s has sent %q, want its secret", c.url, requested)
			}
			r := w.firstResult(api.CheckDefinition{HTTP: at(c.url, "10.0.0.2:81")})
			if prefix := `Get "` + at(want, "10.0.0.2:81") + `": dial tcp`; !strings.HasPrefix(r.output, prefix) {
				t.Errorf("output for %s at a closed port = %q, want the prefix %q", c.url, r.output, prefix)
			}
		}
	})
}

func TestHTTPOutputOmitsURLWithBrokenPassword(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, url := range []string{
			"http://monitor:s3cret/s3cret@10.0.0.2/", "http://monitor:s3cret#s3cret@10.0.0.2/", "http://monitor:s3cret?@10.0.0.2/",
			"http://monitor:s3cret%zz@10.0.0.2/", "http://monitor:s3cret s3cret@10.0.0.2/", " http://monitor:s3cret@10.0.0.2/",
			// These parse, but not as intended.
			"monitor:s3cret@10.0.0.2/", "http:/monitor:s3cret@10.0.0.2/", "http://monitor:/s3cret@10.0.0.2/",
			"http://monitor:12#s3cret@10.0.0.2/", "http://monitor:a@s3cret/s3cret@10.0.0.2/",
		} {
			r := w.firstResult(api.CheckDefinition{HTTP: url})
			if r.status != api.HealthCritical || strings.Contains(r.output, "s3cret") || !strings.Contains(r.output, "%XX") {
				t.Errorf("result for %q = %+v, want critical, with advice and without the password", url, r)
			}
		}
	})
}
