package text_test

import (
	"encoding/binary"
	"testing"
	"unicode/utf16"

	"tribune/impl/text"
)

func TestDecode(t *testing.T) {
	const want = "{\"node_name\": \"käse 🧀\"}\r\n"
	utf16 := func(order binary.AppendByteOrder, withBOM bool) []byte {
		var b []byte
		if withBOM {
			b = order.AppendUint16(b, 0xFEFF)
		}
		for _, unit := range utf16.Encode([]rune(want)) {
			b = order.AppendUint16(b, unit)
		}
		return b
	}
	for name, encoded := range map[string][]byte{
		"UTF-8": []byte(want), "UTF-8 with BOM": []byte("\uFEFF" + want),
		"UTF-16LE with BOM": utf16(binary.LittleEndian, true), "UTF-16BE with BOM": utf16(binary.BigEndian, true),
		"UTF-16LE": utf16(binary.LittleEndian, false), "UTF-16BE": utf16(binary.BigEndian, false),
	} {
		if got, err := text.Decode(encoded); err != nil || string(got) != want {
			t.Errorf("Decode(%s) = %q, %v; want %q", name, got, err, want)
		}
	}
	for _, input := range []string{"", "x", "\x00", "\x00\x00\x01"} {
		if got, err := text.Decode([]byte(input)); err != nil || string(got) != input {
			t.Errorf("Decode(%q) = %q, %v; want it unchanged", input, got, err)
		}
	}
}

func TestDecodeRefusesOtherEncodings(t *testing.T) {
	got, err := text.Decode([]byte("{\n  \"name\": \"k\xE4se\"\n}")) // Windows-1252
	if err == nil || err.Error() != "line 2: invalid UTF-8: save the file as UTF-8" {
		t.Errorf("Decode(Windows-1252) = %q, %v; want an encoding error for line 2", got, err)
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
