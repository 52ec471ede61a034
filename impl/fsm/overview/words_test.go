package overview_test

import (
	"testing"

	"tribune/impl/fsm/overview"
)

func TestWords(t *testing.T) {
	texts := append([]string{"Web-1", "v20", "rack=r10", "room=a b", "blue green"}, overview.WithPairs(`failed (code="503"), again`)...)
	for search, want := range map[string]bool{
		"": true, `""`: true, "WEB v2": true, "web db": false, "web\u00a0v2": true, `"web`: false,
		`"v2"`: false, `"V20"`: true, `"blue"`: false, `"blue green" web`: true, `"r1"`: false, `"r10"`: true,
		"rack=r1": false, "ack=r10": false, "Rack=R10": true, `rack="r10"`: true, "rack=": true, "=r1": true,
		"room=a": false, `room="a b"`: true, "code=503": true, "code=50": false,
		"rack = r1": false, "rack =r1": false, "rack= r1": false, "web rack = r10": true, `room = "a b"`: true,
	} {
		if got := overview.ParseWords(search).Match(texts...); got != want {
			t.Errorf("ParseWords(%q).Match(%q) = %t, want %t", search, texts, got, want)
		}
	}
}

func TestWordsFindPastedText(t *testing.T) {
	for _, c := range []struct {
		search, text string
		want         bool
	}{
		{`Get "http://a/health": dial tcp`, `Get "http://a/health": dial tcp 10.0.0.1:80`, true},
		{`"status":"DOWN"`, `Output: {"status":"DOWN"}`, true},
		{"code = Unavailable desc = connection", "rpc error: code = Unavailable desc = connection error", true},
		{`"connection refused"`, "connect: connection refused.", true},
		{`"refused connection"`, "connect: connection refused.", false},
		{`"rack 1"`, "rack 10", false},
		{`"rack 1"`, "track 1", false},
		{`"rack 1"`, "rack 1-b", false},
		{`"rack 1"`, "room=rack 1", true},
		{`"rack 1"`, "moved from rack 10 to rack 1.", true},
		{`"Ubuntu 22"`, "os=Ubuntu 22.04", false},
		{`"os=Ubuntu 22"`, "os=Ubuntu 22.04", false},
		{`"os=Ubuntu 22"`, "os=Ubuntu 22 LTS", false},
		{`"os=Ubuntu 22"`, "os=Ubuntu 22", true},
		{`"code = Unavailable"`, "rpc error: code = Unavailable desc = closed", true},
		{`"a = b"`, "a = b", true},
		{"b = 2", "a=1,b=2", true},
		{"full=1", "GET /health?full=1: 200", true},
		{"/health?full=1", "GET http://a:80/health?full=1: 200", true},
		{"mode=fast", "run --mode=fast", true},
		{"a=1", "a=1,b=2", true},
		{"b=2", "ab=2,b=20,b=2", true},
		{"urlprefix-/foo strip=/foo", "urlprefix-/foo strip=/foo", true},
		{`rule=Host("a.b")`, `rule=Host("a.b")`, true},
		{"os=Ubuntu 22.04", "os=Ubuntu 22.04", true},
		{"os=Ubuntu 22", "os=Ubuntu 22.04", false},
		{"strip=/foo", "urlprefix-/foo strip=/foo/bar", false},
		{"rack=r1", "zone=a,rack=r1-b", false},
		{"rack=r1", "sub-rack=r1", false},
	} {
		if got := overview.ParseWords(c.search).Match(c.text); got != c.want {
			t.Errorf("ParseWords(%q).Match(%q) = %t, want %t", c.search, c.text, got, c.want)
		}
	}
}
