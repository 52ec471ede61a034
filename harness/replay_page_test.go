package harness_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"tribune/harness"
	"tribune/page"
)

// replayWithPage runs a case, and returns its result and the data of its page.
func replayWithPage(t *testing.T, c harness.Case) (harness.Result, page.Data) {
	t.Helper()
	var document bytes.Buffer
	r, err := systems().Replay(t.Context(), c, harness.ReplayOptions{Page: &document})
	if err != nil {
		t.Fatal(err)
	}
	data, err := page.Parse(document.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return r, data
}

func TestPageHasCaveatsAsWarnings(t *testing.T) {
	r, data := replayWithPage(t, harness.Case{System: "joins-group", Seed: 1})
	if len(r.Caveats) == 0 || !slices.Contains(data.Warnings, r.Caveats[0]) {
		t.Errorf("the page has the warnings %q, want the caveats %q among them", data.Warnings, r.Caveats)
	}
	if len(data.Remarks) == 0 || !strings.HasPrefix(data.Remarks[0], "exercised: ") {
		t.Errorf("the page has the remarks %q, want them to begin with what was exercised", data.Remarks)
	}
}

func TestPageHasTheStackOfAPanic(t *testing.T) {
	r, data := replayWithPage(t, harness.Case{System: "panics", Seed: 1})
	if len(data.Remarks) == 0 || !strings.Contains(data.Remarks[0], ".go:") || !strings.Contains(r.Describe(), data.Remarks[0]) {
		t.Errorf("the page has the remarks %q, want them to begin with the stack in\n%s", data.Remarks, r.Describe())
	}
}
