package libraries_test

import (
	"fmt"
	"slices"
	"testing"

	"tribune/sim/launch/libraries"
)

func TestBoard(t *testing.T) {
	b := libraries.NewBoard([]string{"a", "b", "c"})
	post := func(member string, kind libraries.Kind, subject string, version uint64, want bool) {
		t.Helper()
		news := libraries.News{Kind: kind, Subject: subject, Version: version}
		if got := b.Post(member, news, func() []byte { return fmt.Append(nil, subject, version) }); got != want {
			t.Errorf("Post(%s, %+v) = %t, want %t", member, news, got, want)
		}
	}
	read := func(member string, want ...string) {
		t.Helper()
		var got []string
		for _, m := range b.Read(member) {
			got = append(got, string(m.Data))
		}
		if !slices.Equal(got, want) {
			t.Errorf("Read(%s) = %q, want %q", member, got, want)
		}
	}

	post("a", libraries.Alive, "a", 1, false) // about itself
	post("stranger", libraries.Alive, "a", 1, false)
	post("b", libraries.Alive, "a", 1, true)
	post("c", libraries.Alive, "a", 1, true)
	read("stranger")
	read("b", "a1")
	read("b")

	post("b", libraries.Alive, "a", 3, true)
	post("b", libraries.Join, "a", 2, true)
	read("c", "a3", "a2")

	b.Close()
	post("c", libraries.Alive, "a", 3, true)
	post("c", libraries.Alive, "a", 4, false)
	read("b", "a3", "a2")

	b.End()
	post("c", libraries.Alive, "a", 3, false)
	read("a")

	b = nil
	post("b", libraries.Alive, "a", 1, false)
	read("b")
}
