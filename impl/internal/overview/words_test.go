package overview_test

import (
	"testing"

	"tribune/impl/internal/overview"
)

func TestWords(t *testing.T) {
	texts := append([]string{"Web-1", "v20", "rack=r10", "room=a b", "blue green"}, overview.WithPairs(`failed (code="503"), again`)...)
	for search, want := range map[string]bool{
		"": true, `""`: true, "WEB v2": true, "web db": false, "web\u00a0v2": true, `"web`: false,
		`"v2"`: false, `"V20"`: true, `"blue"`: false, `"blue green" web`: true, `"r1"`: false, `"r10"`: true,
		"rack=r1": false, "ack=r10": false, "Rack=R10": true, `rack="r10"`: true, "rack=": true, "=r1": true,
		"room=a": false, `room="a b"`: true, "code=503": true, "code=50": false,
	} {
		if got := overview.ParseWords(search).Match(texts...); got != want {
			t.Errorf("ParseWords(%q).Match(%q) = %t, want %t", search, texts, got, want)
		}
	}
}
