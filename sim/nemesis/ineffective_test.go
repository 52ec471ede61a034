package nemesis_test

import (
	"context"
	"log/slog"
	"os"
	"time"

	"tribune/impl/host"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func operation(name string) func(*nemesis.Fault) {
	return func(f *nemesis.Fault) { f.Operation = name }
}

// keepWriting writes and syncs a file every 100 ms, whatever fails.
func keepWriting(ctx context.Context, h host.Host, _ *slog.Logger) error {
	f, err := h.FS().OpenFile("/file", os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	for ; ctx.Err() == nil; time.Sleep(100 * ms) {
		_, _ = f.Write([]byte("x"))
		_ = f.Sync()
	}
	return f.Close()
}

// ineffectiveCases inject one fault each, from 2 s to 3 s. n3 is down from 1 s to 5 s.
func ineffectiveCases() map[string]testCase {
	into := func(kind, target string, change ...func(*nemesis.Fault)) nemesis.Fault {
		return timed(kind, target, 2*time.Second, time.Second, change...)
	}
	shape := func(name string) func(*nemesis.Fault) { return func(f *nemesis.Fault) { f.Shape = name } }
	later := func(f *nemesis.Fault) { f.Every.Duration = 4 * time.Second }
	longer := func(f *nemesis.Fault) { f.For.Duration = 4 * time.Second }
	all := map[string]testCase{}
	for name, c := range map[string]struct {
		program sim.Program
		fault   nemesis.Fault
		want    string // the reason why it has no effect
	}{
		"a ring of three":           {sendDatagrams, into("partition", "", shape("ring")), "no packet was affected"},
		"an isolation":              {sendDatagrams, into("partition", "n1", shape("isolate")), ""},
		"loss that spares all":      {sendDatagrams, into("loss", "n1", rate(1e-12)), "no packet was affected"},
		"a slow link":               {sendDatagrams, into("slow-link", "n1", by(ms)), ""},
		"a reset without streams":   {sendDatagrams, into("reset", "n1"), "its target had no connection"},
		"a full idle disk":          {sendDatagrams, into("disk-full", "n1"), "no write needed more space"},
		"a slow idle disk":          {sendDatagrams, into("disk-slow", "n1", by(ms)), "its target synced nothing"},
		"a stalled idle disk":       {sendDatagrams, into("disk-stall", "n1"), "its target did not use the disk"},
		"a slow disk":               {count, into("disk-slow", "n1", by(ms)), ""},
		"a stalled disk":            {count, into("disk-stall", "n1"), ""},
		"disk errors":               {count, into("disk-error", "n1", rate(1), file("/")), ""},
		"very rare disk errors":     {count, into("disk-error", "n1", rate(1e-12)), "no sync failed"},
		"failing writes":            {keepWriting, into("disk-error", "n1", rate(1), operation("write")), ""},
		"failing reads of a writer": {count, into("disk-error", "n1", rate(1), operation("read")), "no read failed"},
		"a read-only disk":          {keepWriting, into("disk-read-only", "n1"), ""},
		"a read-only idle disk":     {sendDatagrams, into("disk-read-only", "n1"), "its target tried to change nothing"},
		"a pause of a dead node":    {count, into("pause", "n3", longer), "its target was down"},
		"a repeated pause":          {count, into("pause", "n3", later), ""},
		"a kill of a dead node":     {count, into("kill", "n3"), "its target was down"},
		"a kill that lasts longer":  {count, into("kill", "n3", longer), ""},
		"power after a kill":        {count, into("power", "n3"), ""},
		"a failed action":           {count, into("flush", "n3"), "it failed for n3: it is down"},
		"a partly failed action":    {count, into("flush", "all"), ""},
	} {
		faults := []nemesis.Fault{timed("kill", "n3", time.Second, 4*time.Second), c.fault}
		check := func(s *fixture) {
			got := ""
			for _, m := range s.nemesis.Missed(faults, nil) {
				got += m.Reason
			}
			if got != c.want {
				s.errorf("Missed() has the reason %q, want %q", got, c.want)
			}
		}
		all["the effect of "+name] = testCase{topology: withActions(), faults: faults, program: c.program, check: check}
	}
	return all
}
