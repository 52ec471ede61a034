package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"tribune/impl/agent"
	"tribune/impl/base/system"
)

// notifier sends systemd the messages of a unit with Type=notify (sd_notify(3)).
type notifier struct {
	socket string // $NOTIFY_SOCKET: a path, or @ and an abstract socket name; empty without systemd
	log    *slog.Logger
}

func (c agentCall) notifier(log *slog.Logger) notifier {
	return notifier{os.Getenv("NOTIFY_SOCKET"), log}
}

const (
	notifyTimeout = time.Second
	// While no address of retry_join responds, the start may take longer than systemd's
	// TimeoutStartSec, so the agent requests startExtension every extendInterval.
	extendInterval = 30 * time.Second
	startExtension = 90 * time.Second
)

// notifyStart sends READY=1 once the agent has joined an address of retry_join, or at once if
// there is none.
func (n notifier) notifyStart(ctx context.Context, a *agent.Agent) {
	extend := time.NewTicker(extendInterval)
	defer extend.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-a.Joined():
			n.ready()
			return
		case <-extend.C:
			n.send(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", startExtension.Microseconds()))
		}
	}
}

func (n notifier) ready()    { n.send("READY=1") }
func (n notifier) stopping() { n.send("STOPPING=1") }

// reloading tells systemd that a reload has begun. systemd then waits for READY=1.
func (n notifier) reloading() { n.send(fmt.Sprintf("RELOADING=1\nMONOTONIC_USEC=%d", monotonic())) }

func (n notifier) send(state string) {
	if n.socket == "" {
		return
	}
	if err := n.write(state); err != nil {
		n.log.Warn("could not notify systemd", "socket", n.socket, "state", state, "error", err)
	}
}

func (n notifier) write(state string) error {
	ctx, cancel := context.WithTimeout(context.Background(), notifyTimeout)
	defer cancel()
	c, err := system.Dial(ctx, "unixgram", n.socket)
	if err != nil {
		return err
	}
	err = c.SetWriteDeadline(time.Now().Add(notifyTimeout))
	if err == nil {
		_, err = c.Write([]byte(state))
	}
	return errors.Join(err, c.Close())
}
