package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/local/rexec"
	"tribune/internal/userfile"
)

// execOptions are the flags of "tribune exec", except -shell.
type execOptions struct {
	node, service, tag    string
	prefix                string
	verbose               bool
	wait, replicationWait time.Duration
}

func execCommand() command {
	return command{
		usage:    "[options] [-|COMMAND...]",
		synopsis: "Executes a command on nodes of the cluster",
		about: "Runs COMMAND, or with \"-\" the script on standard input, on all agents of the\n" +
			"datacenter or on those that match the filters, if their configuration allows\n" +
			"that (disable_remote_exec = false), and prints their output. SIGINT or SIGTERM\n" +
			"kills the commands; if exec ends in another way, they run to their end.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			var o execOptions
			f.StringVar(&o.node, "node", "", "regular `EXPRESSION`: only agents whose name matches")
			f.StringVar(&o.service, "service", "", "regular `EXPRESSION`: only agents with a matching service")
			f.StringVar(&o.tag, "tag", "", "regular `EXPRESSION`: only services with a matching tag; needs -service")
			f.StringVar(&o.prefix, "prefix", "_rexec", "`PREFIX` of the keys that hold the job and its results")
			f.BoolVar(&o.verbose, "verbose", false, "print each step")
			f.DurationVar(&o.wait, "wait", 2*time.Second,
				"`TIME` to wait for a further response; doubled while a command is still running")
			f.DurationVar(&o.replicationWait, "wait-repl", 200*time.Millisecond,
				"`TIME` for the job to reach all servers before agents are notified")
			inShell := f.Bool("shell", true, "run COMMAND in a shell")
			return func(args []string) error {
				job := rexec.Job{Wait: o.wait}
				var err error
				switch {
				case slices.Equal(args, []string{"-"}):
					job.Script, err = userfile.Read(c.Stdin, "standard input")
				case *inShell:
					job.Command = strings.Join(args, " ")
				default:
					job.Args = args
				}
				switch {
				case err != nil:
					return fmt.Errorf("failed to read the script: %w", err)
				case job.Command == "" && len(job.Script) == 0 && len(job.Args) == 0:
					return errors.New("must specify a command to execute")
				case o.prefix == "" || o.wait <= 0 || o.replicationWait < 0:
					return errors.New("-prefix cannot be empty, -wait must be positive and -wait-repl cannot be negative")
				}
				if err := checkFilters(o.node, o.service, o.tag); err != nil {
					return err
				}
				return c.exec(job, o)
			}
		},
	}
}

func (c *call) exec(job rexec.Job, o execOptions) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	ctx := c.signalContext()
	session, err := c.keepSession(client, &capi.SessionEntry{Name: "Remote Exec", Behavior: capi.SessionBehaviorDelete})
	if err != nil {
		return err
	}
	defer func() {
		session.destroy() // first, so that no agent starts the job after its cancellation
		if ctx.Err() != nil {
			c.cancelJob(client, o, session.id)
		}
	}()
	dir := path.Join(o.prefix, session.id) + "/"
	defer func() {
		if _, err := client.KV().DeleteTree(dir, nil); err != nil {
			fmt.Fprintf(c.Stderr, "Failed to clean up %s: %v\n", dir, err)
		}
	}()
	if err := c.startJob(ctx, client, job, o, session.id); err != nil {
		return err
	}
	r := results{call: c, kv: client.KV(), dir: dir, options: o, seen: map[string]bool{}}
	return r.follow(ctx)
}

// startJob writes the job and fires the event that starts it on the agents.
func (c *call) startJob(ctx context.Context, client *capi.Client, job rexec.Job, o execOptions,
	session string) error {
	spec, err := json.Marshal(job)
	if err != nil {
		return err
	}
	payload, err := json.Marshal(rexec.Call{Prefix: o.prefix, Session: session})
	if err != nil {
		return err
	}
	ok, _, err := client.KV().Acquire(&capi.KVPair{Key: path.Join(o.prefix, session, rexec.JobKey), Value: spec,
		Session: session}, nil)
	if err == nil && !ok {
		err = errors.New("failed to acquire key for job")
	}
	if err != nil {
		return fmt.Errorf("failed to create job file: %w", err)
	}
	c.verbosef(o.verbose, "Uploaded remote execution spec")
	select {
	case <-time.After(o.replicationWait):
	case <-ctx.Done():
		return status(1)
	}
	id, _, err := client.Event().Fire(&capi.UserEvent{Name: rexec.EventName, Payload: payload, NodeFilter: o.node,
		ServiceFilter: o.service, TagFilter: o.tag}, nil)
	if err != nil {
		return fmt.Errorf("failed to fire event: %w", err)
	}
	c.verbosef(o.verbose, "Fired remote execution event: %s", id)
	return nil
}

// cancelJob fires the event that kills a job on the agents.
func (c *call) cancelJob(client *capi.Client, o execOptions, session string) {
	ctx, cancel := context.WithTimeout(context.Background(), cancelTimeout)
	defer cancel()
	payload, err := json.Marshal(rexec.Cancellation{CancelSession: session})
	if err == nil {
		// There is no filter by service, since the command may have deregistered it.
		event := &capi.UserEvent{Name: rexec.EventName, Payload: payload, NodeFilter: o.node}
		_, _, err = client.Event().Fire(event, new(capi.WriteOptions).WithContext(ctx))
	}
	if err != nil {
		fmt.Fprintf(c.Stderr, "Failed to cancel the job, so its commands run to their end: %v\n", err)
	}
}

// cancelTimeout limits the request that cancels a job. It exceeds an agent's wait for a leader.
const cancelTimeout = 10 * time.Second

// results collects the responses of agents.
type results struct {
	call    *call
	kv      *capi.KV
	dir     string
	options execOptions
	seen    map[string]bool

	acks, exits int
	failed      bool
}

// follow prints responses until none has arrived for the duration of -wait, or twice that while
// an agent has acknowledged the job and not finished. It returns exit status 2 if a command failed
// or did not finish, and otherwise 1 if the session ended early. If ctx ends, it returns 1 at once.
func (r *results) follow(ctx context.Context) error {
	var index uint64
	sessionLost := false
	for lastResponse := time.Now(); ; {
		wait := r.options.wait
		if r.acks > r.exits {
			wait *= 2
		}
		remaining := wait - time.Since(lastResponse)
		if remaining <= 0 {
			break
		}
		q := (&capi.QueryOptions{WaitIndex: index, WaitTime: max(remaining, time.Millisecond)}).WithContext(ctx)
		keys, meta, err := r.kv.Keys(r.dir, "", q)
		if ctx.Err() != nil {
			return status(1)
		}
		if err != nil {
			return fmt.Errorf("failed to read results: %w", err)
		}
		if sessionLost = !slices.Contains(keys, r.dir+rexec.JobKey); sessionLost { // the job is deleted with its session
			fmt.Fprintln(r.call.Stderr, "The job's session ended early; results may be missing")
			break
		}
		index = meta.LastIndex
		slices.SortStableFunc(keys, func(a, b string) int { return cmp.Compare(exitLast(a), exitLast(b)) })
		for _, key := range keys {
			if r.seen[key] {
				continue
			}
			r.seen[key] = true
			lastResponse = time.Now()
			if err := r.printKey(key); err != nil {
				return err
			}
		}
	}
	fmt.Fprintf(r.call.Stdout, "%d / %d node(s) completed / acknowledged\n", r.exits, r.acks)
	if r.failed || r.exits < r.acks {
		return status(2)
	}
	if sessionLost {
		return status(1)
	}
	return nil
}

// exitLast is a sort key that orders exit codes after output.
func exitLast(key string) int {
	if path.Base(key) == rexec.ExitKey {
		return 1
	}
	return 0
}

// printKey prints the response in a key: NODE/ack, NODE/exit or NODE/out/NUMBER. It also counts acks and exits.
// Acks and heartbeats are printed only with -verbose.
func (r *results) printKey(key string) error {
	node, subkey, ok := strings.Cut(strings.TrimPrefix(key, r.dir), "/")
	if !ok {
		return nil // the key of the job itself
	}
	if subkey == rexec.AckKey {
		r.acks++
		r.call.verbosef(r.options.verbose, "==> %s: acknowledged", node)
		return nil
	}
	pair, _, err := r.kv.Get(key, nil)
	if err != nil {
		return fmt.Errorf("failed to read results: %w", err)
	}
	if pair == nil {
		return nil // deleted with the session
	}
	switch {
	case subkey == rexec.ExitKey:
		code, err := strconv.Atoi(string(pair.Value))
		if err != nil {
			return fmt.Errorf("failed to parse exit code of %s: %w", node, err)
		}
		r.exits++
		r.failed = r.failed || code != 0
		printf(r.call.Stdout, "==> %s: finished with exit code %d\n", node, code)
	case len(pair.Value) == 0:
		r.call.verbosef(r.options.verbose, "    %s: heartbeat received", node)
	default:
		for line := range strings.SplitSeq(string(pair.Value), "\n") {
			fmt.Fprintf(r.call.Stdout, "    %s: %s\n", printable(node), line)
		}
	}
	return nil
}
