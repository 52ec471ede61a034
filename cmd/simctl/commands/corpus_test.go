package commands

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/plan/format"
)

func TestOpenCorpusRemovesOnlyAnIncompleteEntry(t *testing.T) {
	const entry = `{"Case":"name: a\n"}`
	for _, c := range []struct {
		content, want string
		wantErr       error
	}{
		{"", "", nil},
		{entry + "\n" + entry[:4], entry + "\n", nil},
		{entry[:12], "", nil},
		{entry, entry + "\n", nil},
		{"my notes", "my notes", cmdline.ErrInput},
		{"my notes\n{", "my notes\n{", cmdline.ErrInput},
		{entry + "\nmy notes", entry + "\nmy notes", cmdline.ErrInput},
	} {
		name := filepath.Join(t.TempDir(), "corpus")
		if err := os.WriteFile(name, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		opened, _, err := openCorpus(name)
		if err == nil {
			err = opened.file.Close()
		}
		if got, _ := os.ReadFile(name); !errors.Is(err, c.wantErr) || string(got) != c.want {
			t.Errorf("openCorpus() of %q = %v, leaving %q; want %v, leaving %q", c.content, err, got, c.wantErr, c.want)
		}
	}
}

func TestOpenCorpusRefusesAnEndlessFile(t *testing.T) {
	if _, _, err := openCorpus("/dev/zero"); !errors.Is(err, cmdline.ErrInput) {
		t.Errorf("openCorpus(/dev/zero) = %v, want %v", err, cmdline.ErrInput)
	}
}

func TestCorpusOfAChangedScenario(t *testing.T) {
	const original = "duration: 5s\n"
	file := filepath.Join(t.TempDir(), "corpus")
	load := func(scenario string) *exploration {
		x := newTestExploration(t, scenario)
		x.options.corpus = file
		if err := x.loadCorpus(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = x.corpus.file.Close() })
		return x
	}
	x := load(original)
	fresh := x.subject.Fresh(1)
	withoutInput := corpusEntry{Case: string(format.Write(fresh, "")), Reached: []string{"of 0.7.0"}}
	if err := json.NewEncoder(x.corpus.file).Encode(withoutInput); err != nil {
		t.Fatal(err)
	}
	if err := x.corpus.add(x.scenario, x.subject.Vary(2, fresh, fresh), []string{"varied"}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		scenario string
		want     []string
	}{
		{original + "limits: {write_latency: 1ms}", nil},
		{original + "# a comment", []string{"of 0.7.0", "varied"}},
	} {
		if got, _ := load(c.scenario).explorer.Reached(); !slices.Equal(got, c.want) {
			t.Errorf("loadCorpus() for %q has the states %q, want %q", c.scenario, got, c.want)
		}
	}
}
