package runs

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"tribune/sim/runs/snapshots"
)

// encodeFrames returns the bytes that write sends to an Output.
func encodeFrames(write func(*Output) error) *bytes.Buffer {
	var b bytes.Buffer
	if err := write(&Output{to: &b}); err != nil {
		panic(err) // writes to a buffer do not fail
	}
	return &b
}

func TestReceiveReturnsTheSentFrames(t *testing.T) {
	out := encodeFrames(func(o *Output) error {
		o.Progress(7)
		o.Line("hello")
		_, err := o.writer(frameTrace).Write([]byte("events"))
		return errors.Join(err, o.json(frameFacts, Facts{Fingerprint: "f00d"}), o.json(frameResult, "fine"))
	})
	var progress int
	var line, result string
	var events strings.Builder
	l := Listener[int]{Progress: func(n int) { progress = n }, Line: func(text string) { line = text }, Trace: &events}
	f, err := receive(out, l, &result)
	if err != nil || f.Fingerprint != "f00d" || result != "fine" || progress != 7 || line != "hello" ||
		events.String() != "events" {
		t.Errorf("receive() = %+v, %v with result %q, progress %d, line %q, trace %q; want what was sent",
			f, err, result, progress, line, events.String())
	}
}

func TestReceiveWithoutResult(t *testing.T) {
	whole := encodeFrames(func(o *Output) error { return o.json(frameResult, "fine") }).Bytes()
	for n := range whole {
		if _, err := receive(bytes.NewReader(whole[:n]), Listener[any]{}, new(string)); !errors.Is(err, errNoResult) {
			t.Errorf("receive(%d of %d bytes) = %v, want errNoResult", n, len(whole), err)
		}
	}
}

func TestReceiveUnsupportedCall(t *testing.T) {
	out := encodeFrames(func(o *Output) error {
		_, err := o.write(frameUnsupportedCall, []byte("no such call"))
		return err
	})
	unsupported := (*unsupportedCallError)(nil)
	if _, err := receive(out, Listener[any]{}, nil); !errors.As(err, &unsupported) || err.Error() != "no such call" {
		t.Errorf("receive() = %v, want an unsupportedCallError \"no such call\"", err)
	}
}

// failingWriter fails every write.
type failingWriter struct{}

func (failingWriter) Write([]byte) (int, error) { return 0, io.ErrShortWrite }

func TestReceiveEndsWhenTraceWriteFails(t *testing.T) {
	out := encodeFrames(func(o *Output) error {
		_, err := o.writer(frameTrace).Write([]byte("events"))
		return err
	})
	if _, err := receive(out, Listener[any]{Trace: failingWriter{}}, nil); !errors.Is(err, io.ErrShortWrite) ||
		errors.Is(err, errNoResult) {
		t.Errorf("receive() = %v, want only io.ErrShortWrite", err)
	}
}

func TestExitErrorNamesItsCause(t *testing.T) {
	for output, want := range map[string]string{"": "exit status 2", "panic: no lock\n\ngoroutine 1:": "panic: no lock"} {
		e := &ExitError{Name: "tiny", Seed: 7, Err: errors.New("exit status 2"), Output: output}
		if e.Cause() != want || !strings.HasPrefix(e.Error(), "tiny, seed 7: exit status 2") {
			t.Errorf("output %q: Cause() = %q, Error() = %q; want cause %q and an error that names the run",
				output, e.Cause(), e.Error(), want)
		}
	}
}

func TestRunRejectsLook(t *testing.T) {
	spec := Spec{Binary: t.TempDir(), Options: Options{Look: &snapshots.Stop{}}}
	if _, err := Run(t.Context(), spec, Listener[any]{}, nil); err == nil || !strings.Contains(err.Error(), "use LookAt") {
		t.Errorf("Run() with Spec.Look = %v, want an error that names LookAt", err)
	}
}
