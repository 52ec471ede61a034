package limit

import (
	"bufio"
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"pgregory.net/rapid"
)

func list(element string, n int) string {
	return "[" + strings.Repeat(element+",", n-1) + element + "]"
}

func TestJSON(t *testing.T) {
	nested := func(n int) string { return strings.Repeat(`{"a":`, n) + "1" + strings.Repeat("}", n) }
	for _, c := range []struct{ text, want string }{
		{`{"Tags":` + list(`"a"`, MaxItems) + `}`, "<nil>"},
		{`{"Name":"x","Tags":` + list(`"a"`, MaxItems+1) + `}`, `"Tags" has more than 4096 elements`},
		{`{"A":{"B":1},"C":[` + list("{}", MaxItems+1) + `]}`, `"C" has more than 4096 elements`},
		{`{"Meta":{` + strings.Repeat(`"k":"v",`, MaxItems) + `"k":"v"}}`, `"Meta" has more than 4096 elements`},
		{list("1", MaxItems+1), `"body" has more than 4096 elements`},
		{list(list("1", 1000), 100), "the body has more than 65536 values"},
		{nested(MaxDepth), "<nil>"},
		{nested(MaxDepth + 1), `"a" is nested more than 100 deep`},
		{`["\\","\"` + strings.Repeat("[,", MaxValues) + `"]`, "<nil>"},
	} {
		if got := fmt.Sprint(JSON([]byte(c.text))); got != c.want {
			t.Errorf("JSON(%.60s) = %s, want %s", c.text, got, c.want)
		}
	}
}

// genTree generates a value with the number of values in it.
func genTree(t *rapid.T, depth int) (tree any, values int64) {
	size := rapid.SampledFrom([]int{0, 1, 2, 4, 8, 15, 16, 31, 32, 255, 256, 1 << 16}).Draw(t, "size")
	switch kind := rapid.IntRange(0, 2*depth).Draw(t, "kind"); {
	case kind == 0:
		return rapid.SampledFrom([]any{
			nil, true, size, -size, int64(size) << 32, -int64(size) << 32, float32(size), float64(size),
			strings.Repeat("x", size), make([]byte, size), time.Unix(int64(size)<<20, int64(size)),
			codec.RawExt{Tag: 1, Data: make([]byte, size+1)},
		}).Draw(t, "scalar"), 0
	case kind%2 == 0:
		elements := make([]any, size+1)
		elements[0], values = genTree(t, depth-1)
		return elements, values + int64(len(elements))
	}
	members := map[int]any{}
	for i := range size {
		members[i] = nil
	}
	members[0], values = genTree(t, depth-1)
	return members, values + 2*int64(len(members))
}

func TestMsgpack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tree, values := genTree(t, 2)
		var b []byte
		codec.NewEncoderBytes(&b, &codec.MsgpackHandle{WriteExt: true}).MustEncode(tree)
		exact := Msgpack{int64(len(b)), values}
		var copied bytes.Buffer
		got, err := exact.Copy(&copied, bufio.NewReader(strings.NewReader(string(b)+"more")))
		if err != nil || got != values || !bytes.Equal(copied.Bytes(), b) {
			t.Fatalf("Copy() = %d values, %d bytes, %v; want %+v", got, copied.Len(), err, exact)
		}
		if err := exact.Check(b); err != nil {
			t.Fatalf("%+v.Check() = %v, want nil", exact, err)
		}
		if exact.Check(b[:rapid.IntRange(0, len(b)-1).Draw(t, "cut")]) == nil {
			t.Error("Check() of a truncated value = nil, want an error")
		}
		for _, tight := range []Msgpack{{exact.Bytes - 1, values}, {exact.Bytes, values - 1}} {
			if tight.Check(b) == nil {
				t.Errorf("%+v.Check() of a value of %+v = nil, want an error", tight, exact)
			}
		}
	})
}

func TestPatterns(t *testing.T) {
	const classes = "character classes"
	for _, c := range []struct {
		prefix, repeated string
		times            int
		want             string
	}{
		{"(?i)", `[a-z0-9-]+-web\.example|`, 1000, "<nil>"},
		{"(?i)", `[\x{80}-\x{10ffff}]\pL`, 2, "<nil>"},
		{"", `[B-\x{1e942}]`, 600, "<nil>"},
		{"(?i)", `[B-\x{1e942}]`, 600, classes},
		{"", `(?si:[^\101-\x{0001e942}])`, 600, classes},
		{"(?i)", "[--\U0001e942]", 600, classes},
		{`(?i)\Q\x{\E`, "[]B-\U0001e942]", 600, classes},
		{"", `[\pL\PN]`, 600, classes},
		{"", "a{1000}", 400, "expand to more than"},
		{"", "a", maxPatternLength + 1, "longer than"},
		{"", "(", 1, "missing closing )"},
	} {
		_, err := new(Patterns).Compile(c.prefix + strings.Repeat(c.repeated, c.times))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("Compile(%s and %d times %s) = %v, want %s", c.prefix, c.times, c.repeated, err, c.want)
		}
	}
}

func TestPatternsShareLimits(t *testing.T) {
	var p Patterns
	expression := strings.Repeat("a{1000}", 200)
	_, first := p.Compile(expression)
	_, second := p.Compile(expression)
	if first != nil || second == nil {
		t.Errorf("Compile() twice = %v, %v; want nil, then an error", first, second)
	}
}
