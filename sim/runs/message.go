package runs

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"tribune/sim/runs/snapshots"
)

// input is the input of a run's process.
type input struct {
	Options
	Input json.RawMessage // the system's input
	// PauseBefore, if positive, makes the process pause shortly before that time, for Copies.
	PauseBefore time.Duration `json:",omitempty"`
}

// The kinds of frames in a run's output. A frame consists of its kind (1 byte), the length of its payload
// (4 bytes, big-endian) and the payload.
const (
	frameProgress        = 'p'
	frameLine            = 'l'
	frameTrace           = 't'
	frameFacts           = 'f'
	frameResult          = 'r' // the system's result; after it the run is complete
	frameSnapshot        = 's' // a snapshots.Snapshot, instead of a result
	frameUnsupportedCall = 'x' // a program made a system call that is not simulated
	framePause           = 'w' // a pause, instead of a result
	frameRefusal         = 'n' // why a copy cannot continue as the run that was asked for
)

// Output is the output of a run's process. It is used by one goroutine at a time.
type Output struct {
	to       io.Writer
	endEarly func()
}

func (o *Output) write(kind byte, b []byte) (int, error) {
	header := binary.BigEndian.AppendUint32([]byte{kind}, uint32(len(b)))
	if _, err := o.to.Write(append(header, b...)); err != nil {
		return 0, err
	}
	return len(b), nil
}

type frameWriter struct {
	output *Output
	kind   byte
}

func (w frameWriter) Write(b []byte) (int, error) { return w.output.write(w.kind, b) }

func (o *Output) writer(kind byte) io.Writer { return frameWriter{o, kind} }

// Line sends a human-readable line. It ignores errors: a parent that has ended does not need the line.
func (o *Output) Line(text string) { _, _ = o.write(frameLine, []byte(text)) }

// End ends the run once the caller has blocked, in whichever phase it is, with the result that it has by then. It is for a system
// that cannot go on. The caller must belong to the world, or be out of band.
func (o *Output) End() { go o.endEarly() }

// Progress sends the current state of the run, as JSON. It ends the process if the parent has
// ended.
func (o *Output) Progress(state any) {
	if err := o.json(frameProgress, state); errors.Is(err, syscall.EPIPE) {
		os.Exit(1)
	}
}

func (o *Output) json(kind byte, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = o.write(kind, b)
	return err
}

// errNoResult reports that a run's process ended before it had a result.
var errNoResult = errors.New("the run ended without a result")

// errPaused reports that a run's process has paused, as its input has asked.
var errPaused = errors.New("the run has paused")

// unsupportedCallError is the error of a run in which a program made a system call that is not simulated.
type unsupportedCallError struct{ text string }

func (e *unsupportedCallError) Error() string { return e.text }

// Listener receives the output of a run while the run continues. P is the type that the system
// passes to Output.Progress. Each field may be nil.
type Listener[P any] struct {
	Progress func(P)
	Line     func(string)
	Trace    io.Writer

	onSnapshot func(snapshots.Snapshot)
	onPause    func(pause)
	traceSoFar []byte // of the run that has been copied; it is passed on once the copy has not refused
}

// receive reads a run's output to its end, or until the first error.
func receive[P any](r io.Reader, l Listener[P], result any) (f Facts, err error) {
	complete := false
	header := make([]byte, 5)
	for {
		if _, err := io.ReadFull(r, header); errors.Is(err, io.EOF) {
			if !complete {
				return f, errNoResult
			}
			return f, nil
		} else if err != nil {
			return f, fmt.Errorf("%w: %w", errNoResult, err)
		}
		b := make([]byte, binary.BigEndian.Uint32(header[1:]))
		if _, err := io.ReadFull(r, b); err != nil {
			return f, fmt.Errorf("%w: %w", errNoResult, err)
		}
		if len(l.traceSoFar) > 0 && header[0] != frameRefusal {
			if err := l.dispatch(frameTrace, l.traceSoFar); err != nil {
				return f, err
			}
			l.traceSoFar = nil
		}
		switch header[0] {
		case frameFacts:
			err = json.Unmarshal(b, &f)
		case frameResult:
			complete = true
			err = json.Unmarshal(b, result)
		case frameSnapshot:
			complete = true
			var s snapshots.Snapshot
			if err = json.Unmarshal(b, &s); err == nil {
				l.onSnapshot(s)
			}
		case framePause:
			var p pause
			if err = json.Unmarshal(b, &p); err == nil {
				l.onPause(p)
				err = errPaused
			}
		case frameRefusal:
			err = &refusalError{string(b)}
		default:
			err = l.dispatch(header[0], b)
		}
		if err != nil {
			return f, err
		}
	}
}

// dispatch passes a frame that arrives during the run to its callback.
func (l Listener[P]) dispatch(kind byte, b []byte) error {
	switch kind {
	case frameProgress:
		if l.Progress != nil {
			var state P
			if err := json.Unmarshal(b, &state); err != nil {
				return err
			}
			l.Progress(state)
		}
	case frameLine:
		if l.Line != nil {
			l.Line(string(b))
		}
	case frameTrace:
		if l.Trace != nil {
			if _, err := l.Trace.Write(b); err != nil {
				return fmt.Errorf("write the trace: %w", err)
			}
		}
	case frameUnsupportedCall:
		return &unsupportedCallError{string(b)}
	default:
		return fmt.Errorf("unknown frame %q in the output of a run", kind)
	}
	return nil
}
