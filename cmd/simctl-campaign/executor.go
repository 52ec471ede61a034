package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"tribune/sim/explore/worker"
)

// executor is the process that generates, runs and shrinks cases. It is safe for concurrent use.
type executor struct {
	hello    worker.Hello
	cmd      *exec.Cmd
	requests *os.File

	done chan struct{} // closed when the process has exited
	err  error         // why it exited; valid once done is closed

	sendMu sync.Mutex // serializes writes to requests

	mu      sync.Mutex // guards the fields below
	lastID  uint64
	pending map[uint64]chan<- worker.Response
}

// startExecutor starts a program and waits for its worker.Hello, which may follow a build of some minutes.
func startExecutor(ctx context.Context, program []string, output io.Writer) (*executor, error) {
	childRequests, requests, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	responses, childResponses, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, childRequests.Close(), requests.Close())
	}
	cmd := exec.Command(program[0], program[1:]...)
	cmd.Env = append(os.Environ(), worker.Variable+"=1")
	cmd.ExtraFiles = []*os.File{childRequests, childResponses}
	cmd.Stdout, cmd.Stderr = output, output
	cmd.WaitDelay = time.Second
	// Use a separate process group: if Ctrl-C reached the executor first, this process would report its exit as an
	// error.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	err = cmd.Start()
	_, _ = childRequests.Close(), childResponses.Close() // the child has its own copies
	if err != nil {
		return nil, errors.Join(inputError{err}, requests.Close(), responses.Close())
	}
	s := &executor{cmd: cmd, requests: requests, done: make(chan struct{}), pending: map[uint64]chan<- worker.Response{}}
	helloReceived := make(chan struct{})
	go s.receive(responses, helloReceived)
	select {
	case <-helloReceived:
		if s.hello.Version == worker.Version {
			return s, nil
		}
		err = badInput(
			"%s speaks version %d of the protocol and simctl-campaign version %d; install both from the same release",
			program[0], s.hello.Version, worker.Version)
	case <-s.done:
		err = badInput("%w before it began to search; if it runs a Go test, that test must exist and call Systems.Find",
			s.err)
	case <-ctx.Done():
		_ = cmd.Process.Signal(syscall.SIGTERM) // the executor is not yet reading requests, so it would miss their EOF
		err = ctx.Err()
	}
	s.close()
	return nil, err
}

// receive passes responses to their callers until the process ends.
func (s *executor) receive(responses *os.File, helloReceived chan<- struct{}) {
	defer close(s.done)
	in := json.NewDecoder(responses)
	err := in.Decode(&s.hello)
	if err == nil {
		close(helloReceived)
	}
	for err == nil {
		var r worker.Response
		if err = in.Decode(&r); err == nil {
			s.mu.Lock()
			if caller, ok := s.pending[r.ID]; ok {
				caller <- r
				delete(s.pending, r.ID)
			}
			s.mu.Unlock()
		}
	}
	_ = responses.Close() // closing a read end loses no data
	if errors.Is(err, io.EOF) {
		_ = s.cmd.Wait() // ProcessState has the exit status
		s.err = fmt.Errorf("%s ended (%v)", s.cmd.Path, s.cmd.ProcessState)
		return
	}
	_ = s.cmd.Process.Kill()
	_ = s.cmd.Wait()
	s.err = fmt.Errorf("%s sent an invalid or truncated message (%w)", s.cmd.Path, err)
}

// close stops the process, which abandons its work. It is killed if it is slow to exit, since a checker cannot
// be interrupted.
func (s *executor) close() {
	_ = s.requests.Close()
	kill := time.AfterFunc(3*time.Second, func() { _ = s.cmd.Process.Kill() })
	defer kill.Stop()
	<-s.done
}

func (s *executor) identity() identity { return identity{s.hello.Build, s.hello.Input} }

// add adds an entry to the executor's corpus.
func (s *executor) add(e worker.Entry) error { return s.send(worker.Request{Add: &e}) }

func (s *executor) send(r worker.Request) error {
	s.sendMu.Lock()
	defer s.sendMu.Unlock()
	if err := json.NewEncoder(s.requests).Encode(r); err != nil {
		return fatalError{fmt.Errorf("send a request to %s: %w", s.cmd.Path, err)}
	}
	return nil
}

// call sends a request and waits for its response, and checks that the response has the matching result.
func (s *executor) call(ctx context.Context, r worker.Request) (response worker.Response, err error) {
	if err := ctx.Err(); err != nil {
		return response, err
	}
	received := make(chan worker.Response, 1)
	s.mu.Lock()
	s.lastID++
	r.ID = s.lastID
	s.pending[r.ID] = received
	s.mu.Unlock()
	if err := s.send(r); err != nil {
		return response, err
	}
	select {
	case response = <-received:
	case <-s.done:
		return response, s.err
	case <-ctx.Done():
		return response, ctx.Err()
	}
	switch {
	case response.Error != "":
		err = errors.New(response.Error)
	case r.Run != 0 && response.Run == nil, r.Shrink != nil && response.Shrunk == nil:
		err = fmt.Errorf("%s sent a response without a result", s.cmd.Path)
	}
	return response, err
}
