package dnsmodel

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestParseQuestionFindsTheGeneratedMeaning(t *testing.T) {
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 0))
		z, s := NewZone(rng, "ext", 1, 0), NewSettings(rng, 1)
		for range 200 {
			want := z.NewQuestion(rng, s)
			got, err := ParseQuestion(want.String(), s)
			hasAddress := want.kind == reverse || want.kind == ofAddress
			if err != nil || got.String() != want.String() || got.kind != want.kind || got.elsewhere != want.elsewhere ||
				want.kind == ofService && got.port != want.port ||
				!strings.EqualFold(got.subject, want.subject) || !slices.Equal(got.tags, want.tags) || hasAddress && got.ip != want.ip {
				t.Fatalf("ParseQuestion(%q) = %#v, %v; want %#v", want, got, err, want)
			}
		}
	}
}

func FuzzParseQuestion(f *testing.F) {
	for _, seed := range []string{"", ".", "_a._b.consul SRV +tcp", "_._.service.consul", "1.in-addr.arpa PTR", "a +bufsize=x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if q, err := ParseQuestion(text, DefaultSettings()); err == nil {
			if again, err := ParseQuestion(q.String(), DefaultSettings()); err != nil || again.kind != q.kind {
				t.Errorf("ParseQuestion(%q) = %#v, %v; want it as for %q", q, again, err, text)
			}
		}
	})
}
