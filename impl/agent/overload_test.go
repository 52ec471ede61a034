package agent_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"tribune/sim/simdisk"
)

func TestUncommittedWritesAreLimited(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		resume := make(chan struct{})
		m.disk.Observe(func(simdisk.Operation) <-chan struct{} { return resume })
		value := strings.Repeat("x", 500<<10)
		for range 65 {
			go m.wantBody(a, "PUT", "/v1/kv/large", value, "true")
		}
		time.Sleep(time.Second)
		go m.wantBody(a, "PUT", "/v1/kv/small", value[:10<<10], "true")
		status, text, err := m.request(a, "PUT", "/v1/kv/refused", value)
		if status != http.StatusServiceUnavailable || !strings.Contains(text, "32 MiB") {
			w.Errorf("PUT beside 32 MiB of uncommitted writes = %d %q, %v; want 503 with the limit", status, text, err)
		}
		time.Sleep(time.Second)
		close(resume)
		time.Sleep(5 * time.Second)
		m.wantBody(a, "PUT", "/v1/kv/later", value, "true")
		m.wantBody(a, "GET", "/v1/kv/?keys", "", `["large","later","ready","small"]`)
	})
}

func TestUnreadResponseEnds(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		for i := range 16 {
			m.wantBody(a, "PUT", fmt.Sprint("/v1/kv/", i), strings.Repeat("x", 500<<10), "true")
		}
		client := http.Client{Transport: &http.Transport{DisableCompression: true, DisableKeepAlives: true}}
		for pause, want := range map[time.Duration]error{20 * time.Second: nil, time.Minute: io.ErrUnexpectedEOF} {
			resp, err := client.Get("http://" + a.HTTPAddr() + "/v1/kv/?recurse")
			if err != nil {
				w.Fatal(err)
			}
			time.Sleep(pause)
			if _, err := io.Copy(io.Discard, resp.Body); !errors.Is(err, want) {
				w.Errorf("reading a response after %v = %v, want %v", pause, err, want)
			}
			w.must(resp.Body.Close())
		}
	})
}
