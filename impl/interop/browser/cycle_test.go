package browser

import (
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func TestCycleOfTransactions(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cycle.html")
	if out, err := goCommand("run", "impl/interop/browser/testdata/cycle/main.go", file); err != nil {
		t.Fatalf("go run: %v\n%s", err, out)
	}
	b := open(t, file)
	// The page begins with the finding that was reported, although the other one is earlier.
	b.await("#cycle", "write skew", "put c=1", "A before B", "get b=<i>1</i>", "B before C", "C before A", "also needs", "client4")

	b.press(`#cycle [data-op="2"]`, kb.Enter)
	b.await("#details", "delete b", "client3")
	b.wantText("#window", "14.400 s to 24.600 s")

	b.press(`[data-finding="1"]`, kb.Enter)
	b.await("#cycle", "lost update", "put d=1", "A missed B", "put d=2", "B missed A")
}
