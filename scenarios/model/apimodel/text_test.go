package apimodel

import (
	"math/rand/v2"
	"testing"
	"time"
)

func TestParseReadsWhatIsGenerated(t *testing.T) {
	f := Features{ACLs: true, Autopilot: true, Ports: true}
	q := NewSequence(time.Time{}, f, ACLSettings{})
	for seed := range uint64(10) {
		g := NewGenerator(rand.New(rand.NewPCG(seed, 0)), f)
		for range 300 {
			want := g.Next().Text()
			if r, ok := q.Parse(want); !ok || r.Text() != want {
				t.Fatalf("Parse(%q) = %+v, %t; want the same request", want, r.request, ok)
			}
		}
	}
}

func TestParseRefusesWhatIsNotModelled(t *testing.T) {
	q := NewSequence(time.Time{}, Features{}, ACLSettings{})
	for _, text := range []Text{
		{Line: "GET /v1/kv/other"}, {Line: "GET /v1/kv/model/a?pretty"}, {Line: "GET /v1/kv/model/a", Token: "other"},
		{Line: "GET /v1/catalog/nodes?filter=Node==a"}, {Line: "GET /v1/health/service/web"}, {Line: "GET"},
		{Line: "PUT /v1/catalog/register", Body: `{"Node": "model", "Locality": {}}`},
	} {
		if r, ok := q.Parse(text); ok {
			t.Errorf("Parse(%q) = %v, want no request", text, r)
		}
	}
}
