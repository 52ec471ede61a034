package agent_test

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"testing"
	"time"

	"tribune/impl/backup/archive"
	"tribune/impl/backup/snapshot"
	"tribune/impl/pki/tlstest"
	"tribune/internal/testenv"
)

// fillForSnapshot writes more than the buffers on a snapshot's way hold, also after compression.
func fillForSnapshot(a aclAgent) {
	value := make([]byte, 500<<10)
	random := rand.NewChaCha8([32]byte{})
	for i := range 24 {
		_, _ = random.Read(value) // never fails
		a.wantBody(a.agent, "PUT", fmt.Sprint("/v1/kv/large/", i), string(value), "true")
	}
}

// saveWithPause requests a snapshot, calls pause, and only then reads and verifies the archive.
func saveWithPause(transport *http.Transport, base string, pause func()) ([]byte, error) {
	defer transport.CloseIdleConnections()
	resp, err := (&http.Client{Transport: transport}).Get(base + "/v1/snapshot")
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	pause()
	content, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	return content, snapshot.Verify(archive.Stream(bytes.NewReader(content)))
}

func TestSnapshotDownloadMayPause(t *testing.T) {
	inSite(t, func(s site) {
		server := s.settled("s1", 1, singleServer)
		fillForSnapshot(server)
		if _, err := saveWithPause(&http.Transport{}, "http://127.0.0.1:8500", func() { time.Sleep(time.Minute) }); err != nil {
			s.Errorf("GET /v1/snapshot with a pause of a minute: %v", err)
		}
	})
}

func TestLongSnapshotTransfersMayPause(t *testing.T) {
	testenv.Long(t)
	inSite(t, func(s site) {
		ca := tlstest.NewCA(s.T)
		s.installCerts(ca, ca.Issue(serverName))
		const https = `ports { https = 8501 } tls { https { cert_file = "/cert.pem" key_file = "/key.pem" } }`
		s1, _, _ := s.threeServers()
		s.settled("c4", 4, joinFirst, https)
		fillForSnapshot(s1)
		pause := func() {
			time.Sleep(2 * time.Minute)
			s1.admin("PUT /v1/kv/meanwhile")
		}
		secure := ca.ClientConfig(ca.Issue("cli.dc1.consul"))
		secure.InsecureSkipVerify = true
		var onlyHTTP2 http.Protocols
		onlyHTTP2.SetHTTP2(true)
		var content []byte
		for _, c := range []struct {
			name, base string
			transport  *http.Transport
		}{
			{"s1", "http://127.0.0.1:8500", &http.Transport{}},
			{"s2", "http://127.0.0.2:8500", &http.Transport{}}, // one of these two is a follower
			{"a client agent", "http://127.0.0.4:8500", &http.Transport{}},
			{"HTTPS", "https://127.0.0.4:8501", &http.Transport{TLSClientConfig: secure.Clone()}},
			{"HTTP/2", "https://127.0.0.4:8501", &http.Transport{TLSClientConfig: secure.Clone(), Protocols: &onlyHTTP2}},
		} {
			var err error
			if content, err = saveWithPause(c.transport, c.base, pause); err != nil {
				s.Fatalf("GET /v1/snapshot through %s, with a pause: %v", c.name, err)
			}
		}
		for host := 1; host <= 4; host++ {
			half := len(content) / 2
			body := io.MultiReader(bytes.NewReader(content[:half]), pausingReader(pause), bytes.NewReader(content[half:]))
			req, err := http.NewRequest("PUT", fmt.Sprintf("http://127.0.0.%d:8500/v1/snapshot", host), body)
			s.must(err)
			resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
			s.must(err)
			s.must(resp.Body.Close())
			if resp.StatusCode != http.StatusOK {
				s.Errorf("PUT %s with a pause = %s, want 200", req.URL, resp.Status)
			}
		}
	})
}

// A pausingReader is empty, but calls its function first.
type pausingReader func()

func (pause pausingReader) Read([]byte) (int, error) {
	pause()
	return 0, io.EOF
}
