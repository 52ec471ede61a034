package commands

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestCampaignRejectsBadInput(t *testing.T) {
	for args, want := range map[string]string{
		"":                              "give one scenario file",
		"storm partition":               "give one scenario file",
		"none.yaml":                     "there is no file none.yaml",
		"-join storm":                   "-join needs the -url",
		"-test none.test":               "give the name of one test",
		"-test none.test TestA":         "-harness.build",
		"-test a -mutant blind-cas Foo": "not both",
	} {
		_, stderr, status := simctl(strings.Fields("campaign " + args)...)
		if status != exitInput || !strings.Contains(stderr, want) {
			t.Errorf("simctl campaign %s: status %d and %q, want %d and %q", args, status, stderr, exitInput, want)
		}
	}
}

func TestTestCommandSelectsOneTest(t *testing.T) {
	want := []string{os.Args[0], `-test.run=^TestFind$/^v1\.2$`}
	if got, err := testCommand(os.Args[0], "TestFind/v1.2"); err != nil || !slices.Equal(got, want) {
		t.Errorf("testCommand(TestFind/v1.2) = %q, %v; want %q", got, err, want)
	}
}
