package text_test

import (
	"encoding/binary"
	"testing"
	"unicode/utf16"

	"tribune/internal/text"
)

func encodeUTF16(s string, order binary.AppendByteOrder) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(s)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

const mark = "\uFEFF"

func TestDecode(t *testing.T) {
	for _, want := range []string{"", "x", "{\"node_name\": \"käse 🧀\"}\r\n"} {
		for name, encoded := range map[string]string{
			"UTF-8":           want,
			"UTF-8 with mark": mark + want,
			"UTF-16LE":        encodeUTF16(mark+want, binary.LittleEndian),
			"UTF-16BE":        encodeUTF16(mark+want, binary.BigEndian),
		} {
			if got, err := text.Decode([]byte(encoded)); err != nil || string(got) != want {
				t.Errorf("Decode(%q in %s) = %q, %v; want that text", want, name, got, err)
			}
		}
	}
}

func TestDecodeRefusesOtherEncodings(t *testing.T) {
	const (
		invalid = ": invalid UTF-8: save the file as UTF-8"
		nul     = ": NUL character: save the file as UTF-8 text"
	)
	for _, tt := range []struct{ name, input, want string }{
		{"Windows-1252", "{\n  \"name\": \"k\xE4se\"\n}", "line 2" + invalid},
		{"Windows-1252 after the mark of UTF-8", mark + "k\xE4se", "line 1" + invalid},
		{"UTF-16LE without a mark", encodeUTF16("{}", binary.LittleEndian), "line 1" + nul},
		{"UTF-16BE without a mark", encodeUTF16("{}", binary.BigEndian), "line 1" + nul},
		{"UTF-32LE", "\xFF\xFE\x00\x00a\x00\x00\x00", "line 1" + nul},
		{"zeros after text", "{}\n\x00\x00", "line 2" + nul},
	} {
		if got, err := text.Decode([]byte(tt.input)); err == nil || err.Error() != tt.want {
			t.Errorf("Decode(%s) = %q, %v; want the error %q", tt.name, got, err, tt.want)
		}
	}
}

func TestDidYouMean(t *testing.T) {
	known := []string{"port", "ports", "name", "enable_tag_override", "server"}
	for word, want := range map[string]string{
		"prot": "port", "prt": "port", "Nmae": "name", "enabletagoverride": "enable_tag_override",
		"severs": "server", "PORT": "port",
		"connect": "", "x": "", "": "",
	} {
		if want != "" {
			want = ` (did you mean "` + want + `"?)`
		}
		if got := text.DidYouMean(word, known); got != want {
			t.Errorf("DidYouMean(%q) = %q, want %q", word, got, want)
		}
	}
}

func TestShellQuote(t *testing.T) {
	for s, want := range map[string]string{"runs/a-7": "runs/a-7", "": "''", "a b": "'a b'", "it's": `'it'\''s'`} {
		if got := text.ShellQuote(s); got != want {
			t.Errorf("ShellQuote(%q) = %s, want %s", s, got, want)
		}
	}
}
