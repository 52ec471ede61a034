package system_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"tribune/impl/base/system"
)

const jobVariable = "KEEPER_TEST_JOB"

// keepJob is the main function of a front and its keeper. The job has half a second after SIGTERM or the death of the front.
func keepJob(script string) int {
	keeper := system.AsKeeper()
	if keeper == nil {
		status, ok := system.RunKeeper(time.Hour)
		if !ok {
			fmt.Println("no keeper")
		}
		return status
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	go keeper.WatchFront(stop)
	c := sh(script)
	c.Stdout = os.Stdout
	c.Grace, c.MaxLinger, c.Tether = time.Hour, time.Second/2, true
	_, err := keeper.Run(ctx, c)
	fmt.Println("returned:", err)
	return 0
}

// The other tests of the keeper are those of cmd/tribune, where this limit is five minutes.
func TestKeeperKillsJobAfterMaxLinger(t *testing.T) {
	if script := os.Getenv(jobVariable); script != "" {
		os.Exit(keepJob(script))
	}
	if _, err := exec.LookPath("setsid"); err != nil {
		t.Skip(err)
	}
	// A worker ignores SIGTERM. The service is up once it has lost its parent.
	const script = `setsid -f sh -c 'echo detached >"$READY"; read line <"$FIFO"; echo service'; read line <"$READY"
		setsid sh -c 'trap "" TERM; echo up; sleep 60; echo worker'; echo next step`
	fifo, release := newFIFO(t)
	ready, _ := newFIFO(t)
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), jobVariable+"="+script, "FIFO="+fifo, "READY="+ready)
	output, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for lines := bufio.NewScanner(output); lines.Scan(); { // ends when no process holds the pipe open
		line := lines.Text()
		fmt.Fprintln(&got, line)
		switch {
		case line == "up":
			_ = cmd.Process.Signal(syscall.SIGTERM) // an error shows in the output
		case strings.HasPrefix(line, "returned"):
			release()
		}
	}
	err = cmd.Wait()
	if got.String() == "no keeper\n" {
		t.Skip("this kernel allows no keeper")
	}
	want := fmt.Sprintf("up\nreturned: %v long after the stop; %v\nservice\n", system.ErrStillRunning, system.ErrKilled)
	if err != nil || got.String() != want {
		t.Errorf("the front ended with %v and the output %q, want success and %q", err, &got, want)
	}
}
