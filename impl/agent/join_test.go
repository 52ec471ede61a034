package agent_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/agent"
	"tribune/impl/config"
	"tribune/impl/host"
)

// answerInTurn makes each run of a command give the next answer, and finally the last one again. "fail" repeats the
// arguments in an error, "hang" never ends, and any other answer is printed. It returns the number of runs so far.
func (w world) answerInTurn(answers ...string) (runs *int) {
	runs = new(int)
	w.lab.Commands = func(ctx context.Context, c host.Command) (int, error) {
		answer := answers[min(*runs, len(answers)-1)]
		*runs++
		switch answer {
		case "fail":
			_, err := fmt.Fprintln(c.Stderr, "denied:", c.Args)
			return 1, err
		case "hang":
			<-ctx.Done()
			return 0, ctx.Err()
		}
		_, err := io.WriteString(c.Stdout, answer)
		return 0, err
	}
	return runs
}

func TestJoinAsksTheProgramAtEachAttempt(t *testing.T) {
	for _, c := range []struct{ name, settings, shown string }{
		{"provider", `retry_join = ["provider=aws key=s3cret"] bootstrap_expect = 0`, `"RetryJoinLAN":["provider=aws key=`},
		{"exec", `retry_join = ["exec=servers s3cret"] bootstrap_expect = 0 server = false`, `"RetryJoinLAN":["exec=servers `},
		{"wan", `retry_join_wan = ["provider=aws key=s3cret"] datacenter = "dc2"`, `"RetryJoinWAN":["provider=aws key=`},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w world) {
				// 10.0.0.9 does not exist, and 10.0.0.2 is the agent itself.
				answers := []string{"fail", "hang", "", "10.0.0.9", "10.0.0.2", "10.0.0.9 10.0.0.1"}
				runs := w.answerInTurn(answers...)
				first := w.machine(1).start()
				defer w.close(first)
				m := w.machine(2)
				settings := m.config()
				var log lab.Output
				err := settings.Merge([]byte(c.settings+` log_level = "trace"`), false)
				a, startErr := m.tryStartWith(settings, slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
				if err := errors.Join(err, startErr); err != nil {
					w.Fatal(err)
				}
				time.Sleep(6 * time.Minute)
				members := first.Members()
				if c.name == "wan" {
					members = first.Server().MembersWAN()
				}
				if len(members) != 2 || *runs != len(answers) {
					w.Errorf("the pool has %d members after %d runs of the program, want 2 after %d", len(members), *runs, len(answers))
				}
				_, self, _ := m.request(a, "GET", "/v1/agent/self", "")
				w.close(a)
				if !strings.Contains(self, c.shown) || strings.Contains(self, "s3cret") {
					w.Errorf("GET /v1/agent/self = %s, want %s and no secret", self, c.shown)
				}
				for _, want := range []string{"exit status 1", "denied:", "killed after 1m0s", "found no address"} {
					if !strings.Contains(log.String(), want) || strings.Contains(log.String(), "s3cret") {
						w.Fatalf("the log is\n%s\nwant %q and no secret", &log, want)
					}
				}
			})
		})
	}
}

func TestJoinWithAProgramThatFails(t *testing.T) {
	inWorld(t, func(w world) {
		first := w.machine(1).start()
		defer w.close(first)
		m := w.machine(2)
		start := func(entries ...string) *agent.Agent {
			return m.start(func(c *config.Config) {
				c.Server, c.BootstrapExpect = false, 0
				c.Join.Retry, c.Join.Max = slices.Clone(entries), 2
			})
		}

		w.answerInTurn("fail")
		a := start("provider=aws key=s3cret")
		if err := a.Run(w.Context()); !errors.Is(err, agent.ErrNotJoined) || !strings.Contains(err.Error(), "denied:") ||
			strings.Contains(err.Error(), "s3cret") {
			w.Errorf("Run() = %v, want ErrNotJoined with the program's message and without the secret", err)
		}

		w.answerInTurn("hang")
		a = start("exec=servers")
		time.Sleep(time.Second)
		closing := time.Now()
		w.close(a)
		if took := time.Since(closing); took > 5*time.Second {
			w.Errorf("Close() took %v while the program ran, want it killed at once", took)
		}

		w.answerInTurn("fail")
		a = start("exec=servers", "exec=/opt/missing", "10.0.0.1")
		defer w.close(a)
		time.Sleep(5 * time.Second)
		if n := len(a.Members()); n != 2 {
			w.Errorf("Members() has %d members, want 2: the address beside the programs works", n)
		}
	})
}
