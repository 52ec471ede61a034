package main

import (
	"errors"
	"strings"
	"testing"
)

func TestPageOfACampaignThatBrokeOff(t *testing.T) {
	var page strings.Builder
	if err := writePage(&page, status{Cases: 3, Phase: stopped, Err: errors.New("cannot fork")}, false); err != nil {
		t.Fatal(err)
	}
	top, _, _ := strings.Cut(page.String(), "<dl>")
	for _, want := range []string{`<header class="stopped">`, `bad">ended with an error`, "cannot fork"} {
		if !strings.Contains(top, want) {
			t.Errorf("the page begins with\n%s\nwant %q in it", top, want)
		}
	}
}
