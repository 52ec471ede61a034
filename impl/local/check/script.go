package check

import (
	"context"
	"fmt"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/system"
)

// script returns a probe that runs a command: exit status 0 is passing, 1 a warning, any other outcome critical.
func (c Config) script(d api.CheckDefinition, timeout time.Duration) probe {
	return func(ctx context.Context) result {
		output := &tail{limit: c.outputMaxSize(d)}
		status, err := system.Run(ctx, system.Command{Args: d.ScriptArgs, Stdout: output, Stderr: output})
		switch {
		case err != nil && ctx.Err() != nil:
			return result{api.HealthCritical, fmt.Sprintf("Timed out (%s) running check", timeout) + output.asParagraph()}
		case err != nil:
			return result{api.HealthCritical, err.Error() + output.asParagraph()}
		case status == 0:
			return result{api.HealthPassing, output.String()}
		case status == 1:
			return result{api.HealthWarning, output.String()}
		default:
			return result{api.HealthCritical, output.String()}
		}
	}
}

// tail keeps the last bytes written to it.
type tail struct {
	limit int
	total int
	kept  []byte
}

// Write never fails.
func (t *tail) Write(b []byte) (int, error) {
	t.total += len(b)
	t.kept = append(t.kept, b[max(0, len(b)-t.limit):]...)
	t.kept = append(t.kept[:0], t.kept[max(0, len(t.kept)-t.limit):]...)
	return len(b), nil
}

// String returns the kept bytes, preceded by a note if any were dropped.
func (t *tail) String() string {
	if t.total > t.limit {
		return fmt.Sprintf("Captured %d of %d bytes\n...\n%s", t.limit, t.total, t.kept)
	}
	return string(t.kept)
}

// asParagraph returns String as a paragraph to append to another text.
func (t *tail) asParagraph() string {
	if t.total == 0 {
		return ""
	}
	return "\n\n" + t.String()
}
