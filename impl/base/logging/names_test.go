package logging_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"tribune/impl/base/logging"
)

func TestNameServers(t *testing.T) {
	const (
		one     = "11111111-2222-3333-4444-555555555555"
		two     = "aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee"
		unknown = "99999999-9999-9999-9999-999999999999"
	)
	var b bytes.Buffer
	log := logging.NameServers(slog.New(logging.Handler(&b, slog.LevelInfo)), func(id string) string {
		return map[string]string{one: "s1", two: "s2"}[id]
	})
	raft := logging.HCLog(log).Named("raft")
	for _, c := range []struct {
		args []any
		want string
	}{
		{[]any{"peer", one}, "peer=" + one + " server=s1"},
		{[]any{"from", one, "to", two, "again", one}, "from=" + one + " to=" + two + " again=" + one + " server=\"s1 s2\""},
		{[]any{"peer", unknown}, "peer=" + unknown},
		{[]any{"server", "mine", "id", one}, "server=mine id=" + one},
		{[]any{"term", 7}, "term=7"},
	} {
		raft.Info("a line", c.args...)
		if got := strings.TrimSpace(b.String()); !strings.HasSuffix(got, " [INFO]  agent.raft: a line: "+c.want) {
			t.Errorf("logged\n%s\nwant the suffix\n%s", got, c.want)
		}
		b.Reset()
	}
}
