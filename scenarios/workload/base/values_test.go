package base

import "testing"

func TestPaddingIsUndone(t *testing.T) {
	const value = "c1-27"
	for _, size := range []int{0, 3, len(value), 6, 2000} {
		stored := pad(value, size)
		if want := max(size, len(value)); len(stored) != want {
			t.Errorf("pad(%q, %d) has %d bytes, want %d", value, size, len(stored), want)
		}
		if got := unpad(stored, size); got != value {
			t.Errorf("unpad(pad(%q, %d)) = %q, want the value", value, size, got)
		}
	}
}

func TestDamagedPaddingShows(t *testing.T) {
	for _, stored := range []string{"c1-27....", "c1-27......", "c1-27..x.."} {
		if got := unpad([]byte(stored), 10); got == "c1-27" {
			t.Errorf("unpad(%q, 10) = %q, want a value that nobody has written", stored, got)
		}
	}
}
