package tested

import (
	"testing"

	"tribune/harness/lab"
)

func TestMain(m *testing.M) { lab.Main(m) }

func TestPlain(t *testing.T) {
	OnlyCalled(0)
	if !Checked(0) {
		t.Error("Checked(0) = false, want true")
	}
}

func TestInChildProcess(t *testing.T) {
	lab.Test(t, func(t *testing.T, _ *lab.Lab) {
		if !CheckedInLab(0) {
			t.Error("CheckedInLab(0) = false, want true")
		}
	})
}

func TestBroken(t *testing.T) {
	InBrokenTest(0)
	t.Error("this test always fails")
}
