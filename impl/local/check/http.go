package check

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"tribune/impl/api"
	"tribune/impl/base/system"
)

// userAgent is the default User-Agent of HTTP checks.
const userAgent = "Consul Health Check"

// http returns a probe that requests a URL: status 2xx is passing, 429 (too many requests) a warning, any other
// status critical. Connections are not kept alive.
func (c Config) http(d api.CheckDefinition) probe {
	return func(ctx context.Context) result {
		transport := &http.Transport{
			Proxy:       system.Proxy,
			DialContext: system.Dial, TLSClientConfig: c.tlsFor(d, ""), DisableKeepAlives: true, ForceAttemptHTTP2: true,
		}
		client := &http.Client{Transport: transport}
		if d.DisableRedirects {
			client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		}
		defer transport.CloseIdleConnections() // including unfinished dials
		r, err := request(ctx, d)
		if err != nil {
			return result{api.HealthCritical, redactError(d.HTTP, err)}
		}
		resp, err := client.Do(r)
		if err != nil {
			return result{api.HealthCritical, redactError(d.HTTP, err)}
		}
		defer resp.Body.Close()
		body := tail{limit: c.outputMaxSize(d)}
		if _, err := io.Copy(&body, resp.Body); err != nil {
			c.Logger.Warn("check could not read the response body", "error", err)
		}
		output := fmt.Sprintf("HTTP %s %s: %s Output: %s", r.Method, redactURL(d.HTTP), resp.Status, body.kept)
		return result{statusOf(resp.StatusCode), output}
	}
}

func request(ctx context.Context, d api.CheckDefinition) (*http.Request, error) {
	method := cmp.Or(d.Method, http.MethodGet)
	r, err := http.NewRequestWithContext(ctx, method, urlWithBrackets(d.HTTP), strings.NewReader(d.Body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("User-Agent", userAgent)
	r.Header.Set("Accept", "text/plain, text/*, */*")
	for _, name := range slices.Sorted(maps.Keys(d.Header)) {
		r.Header.Del(name)
		for _, value := range d.Header[name] {
			r.Header.Add(name, value)
		}
	}
	if host := r.Header.Get("Host"); host != "" {
		r.Host = host // net/http ignores Host in r.Header
	}
	return r, nil
}

func statusOf(code int) string {
	switch {
	case code >= 200 && code <= 299:
		return api.HealthPassing
	case code == http.StatusTooManyRequests:
		return api.HealthWarning
	default:
		return api.HealthCritical
	}
}
