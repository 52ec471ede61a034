package progress

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"
)

func TestSpeed(t *testing.T) {
	for virtual, want := range map[time.Duration]string{
		70 * time.Millisecond:    "0.07 times real time",
		800 * time.Millisecond:   "0.80 times real time",
		time.Second:              "1.0 times real time",
		12300 * time.Millisecond: "12 times real time",
	} {
		if got := Speed(virtual, time.Second); got != want {
			t.Errorf("Speed(%v, 1s) = %q, want %q", virtual, got, want)
		}
	}
}

func TestLeft(t *testing.T) {
	for _, c := range []struct {
		elapsed     time.Duration
		done, total int
		want        string
	}{
		{time.Minute, 0, 10, ""},
		{10 * time.Second, 5, 10, "about 10 s left"},
		{time.Minute, 1, 4, "about 3 min left"},
		{time.Hour, 1, 6, "about 5 h left"},
		{time.Hour, 6, 6, "about 0 s left"},
		{time.Hour, 7, 6, ""},
	} {
		if got := Left(c.elapsed, c.done, c.total); got != c.want {
			t.Errorf("Left(%v, %d, %d) = %q, want %q", c.elapsed, c.done, c.total, got, c.want)
		}
	}
}

func TestLine(t *testing.T) {
	for name, c := range map[string]struct {
		terminal bool
		interval time.Duration
		want     string
	}{
		"terminal": {true, terminalInterval, "\r\x1b[K1\r\x1b[K3\r\x1b[K"},
		"log":      {false, logInterval, "1\n3\n"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var out bytes.Buffer
				l := New(&out)
				l.terminal, l.interval = c.terminal, c.interval
				show := func(text string) { l.Show(func() string { return text }) }
				show("0") // too early to be shown
				time.Sleep(c.interval)
				show("1")
				show("2")
				time.Sleep(c.interval)
				show("3")
				l.Clear()
				l.Clear()
				if got := out.String(); got != c.want {
					t.Errorf("Show and Clear wrote %q, want %q", got, c.want)
				}
			})
		})
	}
}
