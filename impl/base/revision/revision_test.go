package revision

import (
	"runtime/debug"
	"testing"
)

func TestOf(t *testing.T) {
	const hash, date = "0123456789abcdef0123456789abcdef01234567", "2026-12-26T19:20:30Z"
	stamped := func(modified string) []debug.BuildSetting {
		return []debug.BuildSetting{
			{Key: "vcs.modified", Value: modified}, {Key: "vcs.revision", Value: hash}, {Key: "vcs.time", Value: date},
		}
	}
	for _, c := range []struct {
		name string
		info debug.BuildInfo
		want Commit
	}{
		{"clean", debug.BuildInfo{Path: program, Settings: stamped("false")}, Commit{"01234567", date}},
		{"modified", debug.BuildInfo{Path: program, Settings: stamped("true")}, Commit{"01234567+CHANGES", date}},
		{"no commit yet", debug.BuildInfo{Path: program, Settings: stamped("true")[:1]}, Commit{}},
		{"-buildvcs=false", debug.BuildInfo{Path: program}, Commit{}},
		{"another program", debug.BuildInfo{Path: "tribune/cmd/simctl", Settings: stamped("false")}, Commit{}},
	} {
		if got := of(&c.info); got != c.want {
			t.Errorf("%s: of() = %+v, want %+v", c.name, got, c.want)
		}
	}
}
