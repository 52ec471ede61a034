package gotest

import (
	"errors"
	"testing"
)

func TestJudgeRealRun(t *testing.T) {
	line := func(action, test string) string {
		return `{"Action":"` + action + `","Test":"` + test + `","Elapsed":0}` + "\n"
	}
	run, pass := line("run", "T"), line("pass", "T")
	exit := errors.New("exit status 1")
	for _, c := range []struct {
		output string
		err    error
		want   status
	}{
		{run + pass, nil, passed},
		{run + line("skip", "T"), nil, skipped},
		{run + pass + line("run", "U") + line("fail", "U"), exit, passed},
		{run + line("fail", "T") + run + pass, exit, failed},
		{run + pass, exit, failed},
		{run, exit, failed},
		{"go: no such flag\n", exit, failed},
	} {
		if got := (realRun{parseJSON(c.output), c.err}).judge("T").status; got != c.want {
			t.Errorf("output %s and error %v: status %d, want %d", c.output, c.err, got, c.want)
		}
	}
}
