package launch

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"tribune/internal/progress"
	"tribune/sim/detrt/overlay"
)

// buildUntilSignal builds until the build is done or a signal arrives that would end the process.
// It returns that signal. A nonzero timeout is the -timeout of go test. A minute or more after it, the go command
// kills this process with a goroutine dump, so the build is canceled at the timeout with an error that says what to do.
func buildUntilSignal(o Options, timeout time.Duration) (binary string, s os.Signal, err error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if timeout > 0 {
		ctx, cancel = context.WithTimeoutCause(ctx, timeout, fmt.Errorf("the -timeout of go test (%v) has expired; "+
			"repeat the command, and the build continues where it stopped", timeout))
		defer cancel()
	}
	signals := slices.DeleteFunc([]os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}, signal.Ignored)
	if len(signals) == 0 { // Notify would subscribe to all signals
		binary, err = build(ctx, o)
		return binary, nil, err
	}
	received := make(chan os.Signal, 1)
	signal.Notify(received, signals...)
	defer signal.Stop(received)
	done := make(chan struct{})
	go func() {
		defer close(done)
		binary, err = build(ctx, o)
	}()
	select {
	case s = <-received:
		cancel()
		<-done
	case <-done:
	}
	return binary, s, err
}

// withOverlay adds the flags with which the go command uses the patched sources.
func (t *tool) withOverlay(flags []string, w overlay.Result) []string {
	flags = slices.Concat([]string{"-overlay", w.Overlay}, t.modFlags(), flags)
	if w.Modfile != "" {
		flags = append(flags, "-modfile", w.Modfile)
	}
	return flags
}

// compile runs the go command to build a package, and shows the progress.
func (t *tool) compile(ctx context.Context, o Options, flags []string, w overlay.Result, output string) error {
	flags = t.withOverlay(flags, w)
	subcommand, logFlag := []string{"build"}, "-v"
	list := []string{"list", "-deps", "-f", "{{if .Stale}}{{.ImportPath}}{{end}}"}
	if o.Test {
		subcommand, logFlag = []string{"test", "-c", "-vet=off"}, "-x" // -v is a flag of the tests
		list = append(list, "-test")
	}
	log := &buildLog{line: o.Progress, packages: map[string]bool{}, commands: o.Test}
	log.list = func() string {
		out, _ := t.command(ctx, slices.Concat(list, flags, []string{o.Package})...).Output()
		// An error only means less information about the progress. The compiler calls a test's main package main.
		return strings.Replace(string(out), o.Package+".test\n", "main\n", 1)
	}
	args := slices.Concat([]string{"-o", output}, flags, []string{o.Package})
	tunedEnv, tunedFlags := thisMachine().tuning(os.Getenv, append(strings.Fields(t.GOFLAGS), flags...))
	cmd := t.command(ctx, slices.Concat(subcommand, []string{logFlag}, tunedFlags, args)...)
	cmd.Env = append(cmd.Env, tunedEnv...)
	cmd.Stderr = log
	// The build has its own process group, so that one signal stops the go command and all its compilers.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGINT}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = 5 * time.Second
	if err := cmd.Start(); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	err := cmd.Wait()
	log.close()
	switch {
	case ctx.Err() != nil:
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // processes that ignored the signal
		return fmt.Errorf("build %s: %w", o.Package, context.Cause(ctx))
	case err == nil:
		return nil
	}
	stderr := log.diagnostics.String()
	if o.Test {
		out, _ := t.command(ctx, slices.Concat(subcommand, args)...).CombinedOutput() // the same errors, without -x
		stderr = string(out)
	}
	return fmt.Errorf("build %s with the deterministic runtime: %w\n%s", o.Package, err, stderr)
}

// buildLog parses the output of `go build -v`: the import path of each package when its
// compilation starts, and errors. Or it parses the commands that `go test -c -x` prints.
type buildLog struct {
	line     *progress.Line // nil: show no progress
	list     func() string  // returns the packages to compile
	begin    time.Time      // when the first compilation started
	commands bool           // the output is that of -x, not -v

	partialLine []byte // an incomplete line
	diagnostics strings.Builder

	first    sync.Once // runs when the first compilation starts
	listing  sync.WaitGroup
	listed   atomic.Bool
	mu       sync.Mutex      // guards packages
	packages map[string]bool // import paths to compile; true: compilation has started
}

// Write implements io.Writer.
func (b *buildLog) Write(p []byte) (int, error) {
	b.partialLine = append(b.partialLine, p...)
	for {
		line, rest, complete := bytes.Cut(b.partialLine, []byte("\n"))
		if !complete {
			return len(p), nil
		}
		b.partialLine = rest
		b.parseLine(string(line))
	}
}

func (b *buildLog) parseLine(line string) {
	if module, ok := strings.CutPrefix(line, "go: downloading "); ok {
		if b.line != nil {
			b.line.Show(func() string { return "downloading " + module })
		}
		return
	}
	if b.commands {
		if line = compiledPackage(line); line == "" {
			return
		}
	}
	path, variant, _ := strings.Cut(line, " ")
	if path == "" || strings.ContainsAny(path, "#:") || variant != "" && variant[0] != '[' {
		b.diagnostics.WriteString(line + "\n")
		return
	}
	if b.line == nil {
		return
	}
	b.first.Do(func() { // list only if there is something to compile, since it takes a second
		b.begin = time.Now()
		b.listing.Go(func() {
			for line := range strings.Lines(b.list()) {
				path, _, _ := strings.Cut(strings.TrimSpace(line), " ") // without the variant for a test
				b.record(path, false)
			}
			b.listed.Store(true)
		})
	})
	b.record(path, true)
	b.line.Show(func() string {
		const text = "building (later runs start at once): "
		started, all := b.count()
		switch {
		case !b.listed.Load():
			return fmt.Sprintf(text+"%d packages so far", started)
		case started == all:
			return text + "last package, then linking"
		case started < all/3: // the first packages wait for package runtime, and predict little about the rest
			return fmt.Sprintf(text+"%d of %d packages", started, all)
		}
		return fmt.Sprintf(text+"%d of %d packages, %s", started, all, progress.Left(time.Since(b.begin), started, all))
	})
}

// compiledPackage returns the import path in a command that compiles a package, or "" for another command.
func compiledPackage(command string) string {
	_, args, found := strings.Cut(command, "/compile -o ")
	if !found {
		return ""
	}
	_, after, _ := strings.Cut(args, " -p ")
	path, _, _ := strings.Cut(after, " ")
	return path
}

func (b *buildLog) record(path string, started bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.packages[path] = b.packages[path] || started
}

func (b *buildLog) count() (started, all int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, hasStarted := range b.packages {
		if hasStarted {
			started++
		}
	}
	return started, len(b.packages)
}

// close waits for a running call of list, and clears the progress line.
func (b *buildLog) close() {
	b.listing.Wait()
	if b.line != nil {
		b.line.Clear()
	}
}
