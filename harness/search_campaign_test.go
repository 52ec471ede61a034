package harness_test

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/sim/exercise/untested"
	"tribune/sim/explore/worker"
)

// startWorker starts a copy of this binary as a campaign would. It returns the worker's first message, and a
// function that sends it a request.
func startWorker(t *testing.T, binary, test string) (worker.Hello, func(worker.Request) worker.Response) {
	t.Helper()
	workerIn, requests, err := os.Pipe()
	responses, workerOut, err2 := os.Pipe()
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(binary, "-test.run="+test)
	cmd.Env = []string{worker.Variable + "=1"} // no PATH, so it cannot run the go command
	cmd.ExtraFiles, cmd.Stderr = []*os.File{workerIn, workerOut}, os.Stderr
	if err := errors.Join(cmd.Start(), workerIn.Close(), workerOut.Close()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(requests.Close(), cmd.Wait(), responses.Close()); err != nil {
			t.Errorf("stop the worker: %v", err)
		}
	})
	in := json.NewDecoder(responses)
	var hello worker.Hello
	if err := in.Decode(&hello); err != nil {
		t.Fatal(err)
	}
	return hello, func(r worker.Request) (response worker.Response) {
		t.Helper()
		r.ID = 1
		err := errors.Join(json.NewEncoder(requests).Encode(r), in.Decode(&response))
		if err != nil || response.Error != "" {
			t.Fatalf("response to %+v = %+v, %v; want no error", r, response, err)
		}
		return response
	}
}

func TestFindServesAsCampaignWorker(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "copy.test")
	if !worker.Requested() {
		if out, err := exec.Command("/proc/self/exe", "-harness.build", binary).CombinedOutput(); err != nil {
			t.Fatalf("-harness.build: %v\n%s", err, out)
		}
	}
	for _, test := range []struct{ system, cause, shrunk, description string }{
		{"panics", "a node panics: bug at request N", "duration: 2s\n", "bug at request 40"},
		{"generate-panics", "a run has no result", "", "nothing to generate"},
	} {
		t.Run(test.system, func(t *testing.T) {
			if worker.Requested() {
				search := harness.Search{Bounds: harness.Bounds{Clients: [2]int{2, 2}}}
				_, err := systems().Find(t.Context(), test.system, search)
				t.Fatalf("Find() in a worker returned %v, want it to exit the process", err)
			}
			hello, call := startWorker(t, binary, t.Name())
			failure := call(worker.Request{Run: 2}).Run.Failure
			if hello.Name != test.system || failure == nil || failure.Cause != test.cause ||
				!strings.Contains(failure.Case, "clients: 2\n") || failure.Command != binary+" -harness.case" {
				t.Fatalf("case 2 of system %q = %+v; want system %q, 2 clients, the cause %q and the command %q",
					hello.Name, failure, test.system, test.cause, binary+" -harness.case")
			}
			file := filepath.Join(t.TempDir(), "case.yaml")
			err := os.WriteFile(file, []byte(failure.Case), 0o644)
			if c, err2 := harness.Load(file); err != nil || err2 != nil || !c.Allow.MissedFaults {
				t.Errorf("Load(%q) = %+v, %v; want Allow.MissedFaults set", failure.Case, c, errors.Join(err, err2))
			}
			shrunk := call(worker.Request{Shrink: &worker.Shrink{Failure: *failure, Limit: time.Hour}}).Shrunk
			if !strings.Contains(shrunk.Case, test.shrunk) || !strings.Contains(shrunk.Description, test.description) {
				t.Errorf("response to Shrink = %+v, want %q in Case and %q in Description",
					shrunk, test.shrunk, test.description)
			}
			if test.shrunk == "" { // a case without a result also gets the line that excludes its load
				failure.Case += "split: true\n"
				shrunk = call(worker.Request{Shrink: &worker.Shrink{Failure: *failure, Limit: time.Hour}}).Shrunk
				checkText(t, "the response to Shrink", shrunk.Description, "Exclude: []harness.Hazard{harness.ShortReads}")
			}
		})
	}
}

func TestCampaignWorkerReportsGaps(t *testing.T) {
	if worker.Requested() {
		_, err := systems().Find(t.Context(), "gap-other-port", harness.Search{})
		t.Fatalf("Find() in a worker returned %v, want it to exit the process", err)
	}
	_, call := startWorker(t, "/proc/self/exe", t.Name())
	const accept = `Allow: harness.Allow{Down: []string{"b"}}`
	hasLine := func(g untested.Gap) bool { return g.Accept == accept }
	if r := call(worker.Request{Run: 1}).Run; r.Gaps == nil || !slices.ContainsFunc(*r.Gaps, hasLine) {
		t.Errorf("case 1 has the gaps %v and the failure %v; want a gap with the line %s", r.Gaps, r.Failure, accept)
	}
}
