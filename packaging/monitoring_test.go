package packaging

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const monitoring = "linux/usr/share/tribune/monitoring/"

func promtool(t *testing.T, args ...string) {
	t.Helper()
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("promtool is not installed: it comes with Prometheus")
	}
	if out, err := exec.Command("promtool", args...).CombinedOutput(); err != nil {
		t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

func TestAlertRules(t *testing.T) {
	promtool(t, "check", "rules", monitoring+"alerts.yml")
	promtool(t, "test", "rules", "testdata/alerts_test.yml")
}

// TestDashboardQueries checks the syntax of the dashboard's queries by passing them to promtool as recording rules.
func TestDashboardQueries(t *testing.T) {
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	b, err := os.ReadFile(monitoring + "dashboard.json")
	if err := cmp.Or(err, json.Unmarshal(b, &dashboard)); err != nil || len(dashboard.Panels) == 0 {
		t.Fatalf("parsing dashboard.json = %d panels, %v; want at least one", len(dashboard.Panels), err)
	}
	rules := []byte("groups:\n- name: dashboard\n  rules:\n")
	for i, panel := range dashboard.Panels {
		for j, target := range panel.Targets {
			expr := strings.ReplaceAll(target.Expr, "$__rate_interval", "1m")
			rules = fmt.Appendf(rules, "  - {record: panel%d_%d, expr: %q}\n", i, j, expr)
		}
	}
	file := filepath.Join(t.TempDir(), "rules.yml")
	if err := os.WriteFile(file, rules, 0o600); err != nil {
		t.Fatal(err)
	}
	promtool(t, "check", "rules", file)
}
