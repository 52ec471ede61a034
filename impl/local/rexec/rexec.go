// Package rexec is the agent's side of remote execution: a user runs a command on many agents at
// once (Consul documentation: Commands, Exec). It is disabled by default.
//
// The protocol is Consul's and uses the key/value store. The client creates a session, writes the
// Job under PREFIX/SESSION/job, locked by the session, and fires the event EventName with a Call.
// Each receiving agent writes under PREFIX/SESSION/NODE:
//
//	ack        empty, written before the command starts
//	out/00000  the command's output, in chunks numbered in hex; an empty chunk is a
//	           heartbeat: the command is still running, without output
//	exit       the exit status, in decimal; 255 if the command could not run or died of a signal
//
// The session locks all these keys, which are deleted with it. Once the session has ended, writes
// are refused, but the command runs to its end: the client may only have lost its terminal or the servers.
// To kill the command, the client destroys the session, and then fires EventName with a Cancellation. An agent that stops
// kills its commands. During an outage it keeps 256 KiB of output, and reports how much more it has dropped.
//
//   - rexec.go handles calls and fetches jobs.
//   - script.go keeps a script in a file while it runs.
//   - output.go cuts the output of a command into chunks; report.go writes them, also across an outage.
package rexec

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/api"
	"tribune/impl/base/system"
)

// EventName is the name of the event that starts a remote execution.
const EventName = "_rexec"

// The key names under PREFIX/SESSION, and under PREFIX/SESSION/NODE.
const (
	JobKey    = "job"
	AckKey    = "ack"
	OutputKey = "out" // followed by "/" and the chunk number
	ExitKey   = "exit"
)

// Call is the payload of the event, in JSON. It locates the job in the key/value store.
type Call struct {
	Prefix  string
	Session string
}

// Cancellation is the payload of an event that kills a job, in JSON. It has no field of a Call, so agents of
// earlier releases refuse it, and do not start the job again.
type Cancellation struct {
	CancelSession string
}

// Job describes the command to run. It is stored as JSON, with one of Command, Args and Script set.
type Job struct {
	Command string        `json:",omitempty"` // a line for the shell
	Args    []string      `json:",omitempty"` // a program and its arguments
	Script  []byte        `json:",omitempty"` // the contents of a script or binary
	Wait    time.Duration // the client's idle timeout, roughly, and the agent's heartbeat interval
}

// KV is the key/value store.
type KV interface {
	KVGet(context.Context, api.KVRequest) (api.KVResponse, error)
	KVApply(context.Context, api.KVApplyRequest) (api.KVApplyResponse, error)
}

// Config holds the settings and dependencies of a Runner.
type Config struct {
	Node   string
	Dir    string // directory for the temporary files of scripts
	KV     KV
	Logger *slog.Logger
}

// Runner runs jobs.
type Runner struct {
	config Config
	ctx    context.Context
	stop   context.CancelFunc
	jobs   sync.WaitGroup

	mu      sync.Mutex // guards the following, and additions to jobs
	closed  bool
	running map[*runningJob]bool
}

// A runningJob lets a Cancellation find a job. A client may start several jobs with one session.
type runningJob struct {
	session string
	kill    context.CancelFunc
}

// New returns a runner without jobs. It removes scripts that a killed agent left behind.
func New(c Config) *Runner {
	r := &Runner{config: c, running: map[*runningJob]bool{}}
	if err := r.removeScripts(); err != nil {
		c.Logger.Warn("could not remove scripts of an earlier run", "dir", c.Dir, "error", err)
	}
	r.ctx, r.stop = context.WithCancel(context.Background())
	return r
}

// Close kills all jobs and waits for them to exit.
func (r *Runner) Close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.stop()
	r.jobs.Wait()
}

// Handle starts or kills the job of an event without waiting for it. After Close it does nothing.
func (r *Runner) Handle(ev api.UserEvent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return
	}
	var c Cancellation
	if err := json.Unmarshal(ev.Payload, &c); err == nil && c.CancelSession != "" {
		for job := range r.running {
			if job.session == c.CancelSession {
				r.config.Logger.Info("killing a remote execution: its client has canceled it", "session", job.session)
				job.kill()
			}
		}
		return
	}
	r.jobs.Go(func() {
		if err := r.run(r.ctx, ev.Payload); err != nil {
			r.config.Logger.Error("remote execution failed", "event_id", ev.ID, "error", err)
		}
	})
}

func (r *Runner) run(ctx context.Context, payload []byte) error {
	var call Call
	if err := json.Unmarshal(payload, &call); err != nil {
		return fmt.Errorf("decode the exec event: %w", err)
	}
	if _, err := uuid.ParseUUID(call.Session); err != nil {
		return fmt.Errorf("invalid session ID in the exec event: %w", err)
	}
	// A cancellation that arrives before this line is not lost: its session has ended, so the ack below fails.
	ctx, done := r.track(ctx, call.Session)
	defer done()
	job, err := r.fetch(ctx, call)
	if err != nil {
		return fmt.Errorf("read the job: %w", err)
	}
	if err := r.write(ctx, call, AckKey, nil); err != nil {
		return err
	}
	status, err := r.execute(ctx, call, job)
	if err != nil {
		return err
	}
	return r.report(ctx, call, ExitKey, []byte(strconv.Itoa(status)))
}

// track returns a context that a Cancellation of the session ends. The caller must call done when the job has ended.
func (r *Runner) track(ctx context.Context, session string) (_ context.Context, done func()) {
	ctx, kill := context.WithCancel(ctx)
	job := &runningJob{session, kill}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.running[job] = true
	return ctx, func() {
		kill()
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.running, job)
	}
}

// fetch reads a job. It tries a stale read first, to spread the load of all agents reading at once, and
// falls back to the leader if that read fails or does not find the job.
func (r *Runner) fetch(ctx context.Context, call Call) (job Job, err error) {
	key := path.Join(call.Prefix, call.Session, JobKey)
	resp, err := r.config.KV.KVGet(ctx, api.KVRequest{Key: key, QueryOptions: api.QueryOptions{AllowStale: true}})
	if err != nil || len(resp.Entries) == 0 {
		resp, err = r.config.KV.KVGet(ctx, api.KVRequest{Key: key})
	}
	switch {
	case err != nil:
		return job, err
	case len(resp.Entries) == 0:
		return job, fmt.Errorf("key %s not found", key)
	case resp.Entries[0].Session != call.Session:
		return job, fmt.Errorf("the key %s is not locked by the session", key)
	}
	return job, json.Unmarshal(resp.Entries[0].Value, &job)
}

// errLockFailed means that a key could not be locked.
var errLockFailed = errors.New("the key is locked by another session or is in its lock-delay")

// write writes a key of this node, locked by the session.
func (r *Runner) write(ctx context.Context, call Call, name string, value []byte) error {
	key := path.Join(call.Prefix, call.Session, r.config.Node, name)
	resp, err := r.config.KV.KVApply(ctx, api.KVApplyRequest{Op: api.KVLock, Entry: api.DirEntry{Key: key,
		Value: value, Session: call.Session}})
	if err == nil && !resp.OK {
		err = errLockFailed
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", key, err)
	}
	return nil
}

// failureStatus is the exit status of a command that did not start, or was killed.
const failureStatus = 255

// execute runs a job and writes its output. It returns an error only if a write to the key/value store fails.
func (r *Runner) execute(ctx context.Context, call Call, job Job) (status int, err error) {
	command, cleanup, err := r.command(call, job)
	if err != nil {
		return failureStatus, r.report(ctx, call, outputKey(0), []byte(err.Error()))
	}
	defer cleanup()
	out := &output{ctx: ctx, pending: make(chan []byte, maxPendingWrites)}
	command.Stdout, command.Stderr = out, out
	r.jobs.Go(func() {
		defer out.close()
		var runErr error
		if status, runErr = system.Run(ctx, command); runErr != nil {
			status = failureStatus
			_, _ = io.WriteString(out, runErr.Error()) // if this fails, ctx has ended
		}
	})
	err = out.forward(job.Wait, func(n int, chunk []byte) error { return r.report(ctx, call, outputKey(n), chunk) })
	if err != nil && ctx.Err() == nil {
		r.config.Logger.Warn("could not report the output of a remote execution; its command runs on", "error", err)
	}
	for range out.pending { // after an error, discard the output until the command has ended
	}
	return status, err
}

func outputKey(n int) string { return fmt.Sprintf("%s/%05x", OutputKey, n) }

// command returns the command of a job; the caller must call cleanup after it exits.
func (r *Runner) command(call Call, job Job) (c system.Command, cleanup func(), err error) {
	cleanup = func() {}
	switch {
	case len(job.Script) > 0:
		c.Args, cleanup, err = r.scriptCommand(call, job.Script)
	case job.Command != "":
		c.Args = system.Shell(job.Command)
	case len(job.Args) > 0:
		c.Args = job.Args
	default:
		err = errors.New("the job has no command")
	}
	return c, cleanup, err
}
