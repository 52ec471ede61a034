package cli

import "testing"

func TestBeginsLikeExport(t *testing.T) {
	for head, want := range map[string]bool{
		`[{"key":`:                          true,
		"[\n\t{\n\t\t\"key\": \"\xc3":       true,
		"\ufeff \r\n[ {":                    true,
		"\xff\xfe[\x00\r\x00\n\x00{\x00":    true,
		"\xfe\xff\x00[\x00\n\x00\t\x00{":    true,
		"[\x00{\x00":                        true,
		"\x00\x00\x00":                      false,
		`{"key":`:                           false,
		"[2026-01-01 12:00:00] a log line{": false,
	} {
		if got := beginsLikeExport([]byte(head)); got != want {
			t.Errorf("beginsLikeExport(%q) = %t, want %t", head, got, want)
		}
	}
}
