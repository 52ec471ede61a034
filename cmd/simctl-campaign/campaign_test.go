package main

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestStoppedCampaignContinues(t *testing.T) {
	t.Parallel()
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		t.Run(signal.String(), func(t *testing.T) {
			t.Parallel()
			const options = "-cases 200 -parallel 3 -lease 2s -junit junit.xml"
			f := fake{t.TempDir()}
			f.set("limit", "80")
			p := f.start(t, "a", options)
			f.awaitBlocked(p)
			p.await("FAILED case")
			if err := p.cmd.Process.Signal(signal); err != nil {
				t.Fatal(err)
			}
			eventually(t, "the process to exit", p.exited)

			f.set("limit", "200")
			p = f.start(t, "a", options)
			p.await(`continuing after \d+ case`)
			f.wantComplete(p, 200)

			if err := os.RemoveAll(filepath.Join(f.dir, "runs", "campaign", "fake-test")); err != nil {
				t.Fatal(err)
			}
			f.wantComplete(f.start(t, "a", "-results -junit junit.xml"), 200)
		})
	}
}

func TestWorkersJoin(t *testing.T) {
	t.Parallel()
	f := fake{t.TempDir()}
	coordinator := f.start(t, "a", "-cases 100 -parallel 0 -junit junit.xml")
	workerOptions := "-join -parallel 2 -url " + coordinator.await(`NATS at (\S+)`)
	f.start(t, "b", workerOptions).wantExit(exitInput,
		"rejected: the campaign fake-test has build a, and this is build b")
	f.start(t, "a", "").wantExit(exitInput, "a running campaign uses runs/campaign/fake-test.data")
	w := f.start(t, "a", workerOptions)
	f.wantComplete(coordinator, 100)
	w.wantExit(exitOK, `this worker ran \d+ cases`)
}

func TestAnotherBuildNeedsRenew(t *testing.T) {
	t.Parallel()
	f := fake{t.TempDir()}
	f.wantComplete(f.start(t, "a", "-cases 20 -junit junit.xml"), 20)
	f.start(t, "b", "").wantExit(exitInput, "has build a, and this is build b; -renew keeps")
	f.set("passing", "")
	f.start(t, "b", "-renew -cases 30").wantExit(exitOK,
		`(?s)starting from a corpus of 10 cases.*: 30 cases in \S+; 11 states reached, 11 cases kept; 0 findings`)
	f.start(t, "b", "-for 1ms -parallel 0").wantExit(exitFailed, "no case was completed")
}

func TestSecondCoordinatorTakesOver(t *testing.T) {
	t.Parallel()
	url := startTestServer(t).ClientURL()
	options := "-cases 100 -lease 2s -junit junit.xml -url " + url
	f := fake{t.TempDir()}
	f.set("limit", "40")
	first := f.start(t, "a", options)
	f.awaitBlocked(first)
	second := f.start(t, "a", options)
	first.wantExit(exitFailed, "another coordinator has taken over")
	f.set("limit", "100")
	f.wantComplete(second, 100)
}

func TestExitStatus(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		file, options string
		status        int
		output        string
	}{
		{"", "-findings 1 -shrink 0 -parallel 1", exitFailed, `\n    fake run \S+-[0-9a-f]{12}\.yaml`},
		{"", "-for 1ms -parallel 0", exitFailed, "no case was completed"},
		{"broken", "", exitFailed, `case \d+: cannot fork`},
		{"huge", "-cases 2", exitOK, `(?s)omitting a case.*2 cases in \S+; 0 states`},
		{"", "-results", exitInput, "cannot open the campaign fake-test"},
		{"", "-junit none/junit.xml", exitInput, "-junit: open none/junit.xml"},
		{"", "-url nats://user:secret@%", exitInput, "^[^@]*-url is malformed[^@]*$"},
		{"", "true", exitInput, "before it began to search"},
	} {
		t.Run(test.file+test.options, func(t *testing.T) {
			t.Parallel()
			f := fake{t.TempDir()}
			if test.file != "" {
				f.set(test.file, "")
			}
			f.start(t, "a", test.options).wantExit(test.status, test.output)
		})
	}
}

func TestSharedGapFailsCampaign(t *testing.T) {
	t.Parallel()
	f := fake{t.TempDir()}
	f.set("passing", "")
	f.set("gaps", "")
	f.start(t, "a", "-cases 9").wantExit(exitOK, "9 cases")

	const advice = "no put succeeded; if that is intended, add this line"
	const failure = "FAILED fake-test: tested too little in 10 cases:\n  - " + advice + "\n  report:"
	f.start(t, "a", "-cases 10").wantExit(exitFailed, failure)
	f.start(t, "a", "-results -junit junit.xml").wantExit(exitFailed, failure)
	for _, file := range []string{"junit.xml", "runs/campaign/fake-test/index.html"} {
		if text, err := os.ReadFile(filepath.Join(f.dir, file)); err != nil || !strings.Contains(string(text), advice) {
			t.Errorf("%s = %q, %v; want %q in it", file, text, err, advice)
		}
	}
	f.start(t, "b", "-renew -cases 9").wantExit(exitOK, "9 cases")
}

func TestInterruptWithoutFindings(t *testing.T) {
	t.Parallel()
	f := fake{t.TempDir()}
	f.set("limit", "0")
	p := f.start(t, "a", "")
	f.awaitBlocked(p)
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	p.wantExit(exitInterrupted, "(?s)0 findings.*interrupted")
}

func TestPage(t *testing.T) {
	t.Parallel()
	f := fake{t.TempDir()}
	f.set("limit", "2")
	p := f.start(t, "a", "-cases 10 -parallel 10")
	url := p.await(`progress: (\S+)`)
	file := filepath.Base(p.await(`FAILED case 1: .*: fake run (\S+)`))
	for _, test := range []struct {
		path, host string
		status     int
		want       string
	}{
		{"", "", http.StatusOK, "<h3>&lt;b&gt;ends in 1&lt;/b&gt;</h3>"},
		{"", "localhost:80", http.StatusOK, `href="` + file + `"`},
		{file, "", http.StatusOK, "1 # <b>ends in 1</b>"},
		{"other.yaml", "", http.StatusNotFound, ""},
		{"", "site.example", http.StatusForbidden, "localhost"},
	} {
		request, err := http.NewRequest("GET", url+test.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Host = test.host
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if err != nil || response.StatusCode != test.status || !strings.Contains(string(body), test.want) {
			t.Errorf("GET /%s of host %q = %s, %v:\n%s\nwant %d with %q", test.path, test.host, response.Status, err, body,
				test.status, test.want)
		}
	}
}

func TestReplayQuotesFile(t *testing.T) {
	g := group{campaign: "c"}
	g.Command = "run"
	for dir, want := range map[string]string{
		"runs/a": "run runs/a/" + g.File(),
		"-x":     "run ./-x/" + g.File(),
		"it's $": `run 'it'\''s $/` + g.File() + "'",
	} {
		if got := g.Replay(dir); got != want {
			t.Errorf("Replay(%q) = %s, want %s", dir, got, want)
		}
	}
}
