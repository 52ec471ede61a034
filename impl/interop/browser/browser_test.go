// Package browser tests the agent's web UI and simctl's reports in Chromium. It is a separate module, so
// that users of Tribune's packages do not download a browser driver.
//
// The tests poll for conditions instead of sleeping for a fixed time. To keep screenshots of the pages, run
//
//	go test -run Pages -artifacts -outputdir /tmp
package browser

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// timeout is how long a test waits for a condition or an action. It is far above what a loaded machine needs.
const timeout = 2 * time.Minute

// eventually calls f until it succeeds, and fails the test after timeout.
func eventually(t *testing.T, f func() error) {
	t.Helper()
	for deadline := time.Now().Add(timeout); ; time.Sleep(50 * time.Millisecond) {
		err := f()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("after %v: %v", timeout, err)
		}
	}
}

// goCommand runs the go command in Tribune's module.
func goCommand(args ...string) ([]byte, error) {
	return exec.Command("go", append([]string{"-C", "../../.."}, args...)...).CombinedOutput()
}

// tab is a page in a headless browser.
type tab struct {
	t   *testing.T
	ctx context.Context

	mu        sync.Mutex
	errors    []string
	requests  []string
	tolerated []string // substrings of console messages that do not fail the test
}

func chromium(t *testing.T) string {
	t.Helper()
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Fatal("Chromium is not installed; as root on Debian, make browser installs it")
	return ""
}

// newTab starts a browser. The test fails if a page writes a console message that is not tolerated, or
// requests a URL that does not begin with prefix, "data:" or "about:".
func newTab(t *testing.T, prefix string) *tab {
	t.Helper()
	options := []chromedp.ExecAllocatorOption{
		chromedp.ExecPath(chromium(t)), chromedp.Headless, chromedp.DisableGPU, chromedp.NoFirstRun,
		chromedp.WindowSize(1500, 1000), chromedp.WSURLReadTimeout(timeout),
		chromedp.Flag("no-sandbox", os.Geteuid() == 0), // Chromium has no sandbox for root
		chromedp.Flag("host-resolver-rules", "MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.*"),
	}
	for _, name := range []string{
		"disable-quic", "disable-background-networking", "disable-component-update", "disable-sync",
		"disable-dev-shm-usage", "disable-extensions", "no-proxy-server", "hide-scrollbars",
	} {
		options = append(options, chromedp.Flag(name, true))
	}
	ctx, stop := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(stop)
	ctx, stop = chromedp.NewContext(ctx)
	t.Cleanup(stop)
	b := &tab{t: t, ctx: ctx}
	if err := chromedp.Listen(ctx, b.record); err != nil {
		t.Fatal(err)
	}
	b.must(chromedp.Call(ctx, network.Enable, network.EnableParams{}))
	t.Cleanup(func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		for _, e := range b.errors {
			if !slices.ContainsFunc(b.tolerated, func(s string) bool { return strings.Contains(e, s) }) {
				t.Errorf("browser console reported %q, want only tolerated messages", e)
			}
		}
		for _, r := range b.requests {
			if !strings.HasPrefix(r, prefix) && !strings.HasPrefix(r, "data:") && !strings.HasPrefix(r, "about:") {
				t.Errorf("the page requested %s, want only URLs that begin with %s", r, prefix)
			}
		}
		if len(b.requests) == 0 {
			t.Error("the browser recorded 0 network requests, want at least 1")
		}
	})
	return b
}

func (b *tab) record(event any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		b.errors = append(b.errors, fmt.Sprintf("exception: %s %v", e.ExceptionDetails.Text, e.ExceptionDetails.Exception))
	case *runtime.EventConsoleAPICalled:
		b.errors = append(b.errors, fmt.Sprintf("console.%s", e.Type))
	case *log.EventEntryAdded:
		if e.Entry.Level == "warning" || e.Entry.Level == "error" { // lower levels are timing-dependent hints
			b.errors = append(b.errors, fmt.Sprintf("%s: %s %s", e.Entry.Level, e.Entry.Text, e.Entry.URL))
		}
	case *network.EventRequestWillBeSent:
		b.requests = append(b.requests, e.Request.URL)
	}
}

// must fails the test if a call returned an error, and discards its value.
func (b *tab) must(_ any, err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, timeout)
	defer cancel()
	b.must(nil, chromedp.Do(ctx, steps...))
}

// evaluate returns the value of a JavaScript expression after the page has been drawn.
func evaluate[T any](b *tab, expression string) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, timeout)
	defer cancel()
	afterPaint := fmt.Sprintf(
		"new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))).then(() => %s)", expression)
	v, err := chromedp.Run(ctx, chromedp.Evaluate[T](afterPaint, chromedp.EvalAwaitPromise))
	if err != nil {
		b.t.Fatalf("%s: %v", expression, err)
	}
	return v
}

func (b *tab) text(selector string) string {
	b.t.Helper()
	return evaluate[string](b, fmt.Sprintf("document.querySelector(%q).innerText", selector))
}

// await waits until the page has loaded and an element contains the texts, in order.
func (b *tab) await(selector string, texts ...string) {
	b.t.Helper()
	expression := fmt.Sprintf("document.readyState === 'complete' && document.querySelector(%q)?.innerText || ''", selector)
	eventually(b.t, func() error {
		got, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](expression)) // fails during a navigation
		rest, found := got, false
		for _, text := range texts {
			if _, rest, found = strings.Cut(rest, text); !found {
				return fmt.Errorf("text of %s = %q, %v; want %q in it", selector, got, err, texts)
			}
		}
		return nil
	})
}

// press focuses an element and types keys, as a keyboard user does. Unlike a click, it cannot miss an
// element that an update moves.
func (b *tab) press(selector, keys string) {
	b.t.Helper()
	b.must(chromedp.Run(b.ctx, chromedp.Evaluate[bool](fmt.Sprintf("document.querySelector(%q).focus(), true", selector))))
	b.do(chromedp.KeyEvent(keys))
}

// activate follows a link or presses a button, and waits for a page with the texts.
func (b *tab) activate(selector string, texts ...string) {
	b.t.Helper()
	b.press(selector, kb.Enter)
	b.await("main", texts...)
}
