package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
)

// actVariable makes the test binary act as the command under test.
const actVariable = "TRIBUNE_DECOY_ACT"

func TestMain(m *testing.M) {
	switch os.Getenv(actVariable) {
	case "":
		os.Exit(m.Run())
	case "fail":
		os.Exit(3)
	case "print":
		fmt.Fprintln(os.Stderr, "token", os.Getenv("CONSUL_HTTP_TOKEN"))
	case "consul":
		get("http://" + os.Getenv("CONSUL_HTTP_ADDR") + "/v1/kv/a")
	case "tls":
		get("https://" + os.Getenv("CONSUL_HTTP_ADDR"))
	case "proxy":
		get(os.Getenv("HTTP_PROXY") + "/page")
	}
}

// get sends a request and ignores the result, as a test does that passes although it has used the user's server.
func get(url string) {
	if response, err := http.Get(url); err == nil {
		_ = response.Body.Close()
	}
}

func TestRun(t *testing.T) {
	for _, tt := range []struct{ act, want string }{
		{"nothing", "<nil>"},
		{"fail", "exit status 3"},
		{"print", "printed CONSUL_HTTP_TOKEN"},
		{"consul", "connections to CONSUL_HTTP_ADDR: 1, first request: GET /v1/kv/a"},
		{"tls", "connections to CONSUL_HTTP_ADDR: 1, first request: none"},
		{"proxy", "connections to HTTP_PROXY: 1, first request: GET /page"},
	} {
		t.Setenv(actVariable, tt.act)
		if err := run([]string{os.Args[0]}, io.Discard); !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("run of a command that acts as %q = %v, want %q", tt.act, err, tt.want)
		}
	}
}
