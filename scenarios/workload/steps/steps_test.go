package steps

import (
	"fmt"
	"slices"
	"testing"

	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
)

func TestMeets(t *testing.T) {
	r := Response{Status: 200, Body: []byte(`[{"Key": "a", "Flags": 7, "Meta": {"x": "y"}}]`)}
	for want, message := range map[string]string{
		``:                                "<nil>",
		`"Key": "a"`:                      "<nil>",
		`[{"Flags": 7, "Session": null}]`: "<nil>",
		`[{"Meta": {}}]`:                  "<nil>",
		`[{"Flags": 8}]`:                  "field [0].Flags is 7, want 8",
		`[{"Meta": {"x": null}}]`:         `field [0].Meta.x is "y", want empty`,
		`[{"Other": {}}]`:                 "field [0].Other is empty, want {}",
		`[{}, {"Key": "b"}]`:              `the body lacks the item {"Key":"b"}, want it listed`,
		`Session`:                         r.String() + `, want a body with "Session"`,
	} {
		if got := fmt.Sprint(r.Meets(spec.Step{Want: want})); got != message {
			t.Errorf("Meets(want: %s) = %s, want %s", want, got, message)
		}
	}
}

func TestExpand(t *testing.T) {
	d := Driver{Saved: map[string]Response{"r": {Status: 200, Body: []byte(`[{"ID":"ab","N-é":1}]`), Index: 9}}}
	const text, want = "{{r.0.ID}} {{r.0.ID|upper}} {{r.0.N-é}} {{r.index}} {{Service.Name}}", "ab AB 1 9 {{Service.Name}}"
	if got, err := d.Expand(spec.Step{Body: text}); got.Body != want || err != nil {
		t.Errorf("Expand(%q) = %q, %v; want %q", text, got.Body, err, want)
	}
	d.UnknownIDs, d.Saved["refused"] = true, Response{Status: 403}
	for _, missing := range []string{"{{r.1.ID}}", "{{r.-1.ID}}"} {
		if got, err := d.Expand(spec.Step{Body: missing}); got.Body != missing || err == nil {
			t.Errorf("Expand(%q) = %q, %v; want it unchanged, and an error", missing, got.Body, err)
		}
	}
	if got, err := d.Expand(spec.Step{Body: "{{refused.ID}}"}); got.Body != unknownID || err != nil {
		t.Errorf("Expand() of the field of a refusal = %q, %v; want an unknown ID", got.Body, err)
	}
}

func TestLineTellsParametersFromOtherText(t *testing.T) {
	l := LineOf(spec.Step{HTTP: "GET /v1/kv/stale?stale&tag=stale&%73tale=1"}).Without("stale").With("raw")
	if want := "GET /v1/kv/stale?tag=stale&raw"; l.String() != want || l.Has("stale") || !l.Has("tag") {
		t.Errorf("line = %q, Has(stale) = %t, Has(tag) = %t; want %q, false, true", l, l.Has("stale"), l.Has("tag"), want)
	}
}

func FuzzEscape(f *testing.F) {
	for _, seed := range []string{"", "é\ufffd", "\x00\xff", "{\xc3}"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got, _ := new(Driver).Expand(spec.Step{Body: Escape(text)}); got.Body != text && !variable.MatchString(text) {
			t.Errorf("Expand(Escape(%q)) = %q, want the text", text, got.Body)
		}
	})
}

func TestPrune(t *testing.T) {
	all := []spec.Step{{Save: "used"}, {Save: "unused"}, {Body: "{{gone}}"}, {Body: "{{used.ID}} {{gone.ID}} {{gone.index}}"}}
	want := []spec.Step{{Save: "used"}, {}, {Body: "{{used.ID}} " + unknownID + " 1"}}
	if got := Prune(all); !slices.Equal(got, want) {
		t.Errorf("Prune(%v) = %v, want %v", all, got, want)
	}
}

func TestShell(t *testing.T) {
	for s, want := range map[spec.Step]string{
		{HTTP: "PUT /v1/kv/a?cas=0", At: "s1", Body: "@$(x)"}: `curl -X PUT 's1:8500/v1/kv/a?cas=0' --data-raw '@$(x)'`,
		{HTTP: "PUT /v1/kv/a", At: "s1", Body: "\x00%"}:       `printf '\000\045' | curl -X PUT s1:8500/v1/kv/a --data-binary @-`,
		{Do: Reload, File: "a.hcl", Body: "a\nb"}:             `# reload with a.hcl: "a\nb"`,
		{Watch: "/a\nb"}: `# watch /a b`,
	} {
		if got := Shell(s, ""); got != want {
			t.Errorf("Shell(%+v) = %s, want %s", s, got, want)
		}
	}
}

func TestExplain(t *testing.T) {
	const want = "step 3\nsent: GET /v1/kv/a at a1\ngot:  status 404\nwant: status 200"
	if got := Explain(3, spec.Step{HTTP: "GET /v1/kv/a", At: "a1"}, mismatch.Got("status 404").Want("status 200"), ""); got != want {
		t.Errorf("Explain() = %q, want %q", got, want)
	}
}
