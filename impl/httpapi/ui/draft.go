package ui

import (
	"context"
	"crypto/rand"
	"net/http"
	"net/url"
	"strconv"
)

// A draft is what was typed into an editor. The browser keeps it in that page's entry of the history, and puts it back
// into the fields when it loads the page again: after Back by itself, and otherwise with the help of assets/ui.js.
// The agent keeps nothing. Only the URL of the entry stays the same, so the URL says what the draft belongs to:
//
//   - "index" is the version with which the editor was opened. Hidden fields are not restored, so the index of the
//     new page would let the old text replace a version that the visitor has never seen.
//   - "epoch" names the time between two sign-outs of the browser. No page can erase the other entries of the history,
//     but a browser discards what an entry holds when its URL redirects. So that of another epoch does.
//
// An editor submits its form to a URL with the same index and epoch. The page that refuses it therefore belongs to
// the same draft.

// A draft ties an editor to the version of a key or ACL object with which it was first opened.
type draft struct {
	Index     uint64 // ModifyIndex of the version that saving may replace
	Outdated  bool   // the form was loaded again after that version had been replaced or deleted
	ReadError error  // the form was loaded again, and the stored version could not be read
}

// draft returns the draft that the URL names, if any. stored is the current ModifyIndex, or 0 after a deletion.
// It is unknown if readErr is set.
func (v *visit) draft(stored uint64, readErr error) (d draft, ok bool) {
	index, err := strconv.ParseUint(v.request.URL.Query().Get("index"), 10, 64)
	switch {
	case err != nil:
		return draft{}, false
	case readErr != nil:
		// The fields are empty unless the browser restores them. Without an index, saving replaces nothing unseen.
		return draft{ReadError: readErr}, true
	}
	return draft{Index: index, Outdated: index != stored}, true
}

// beginDraft redirects to the editor's URL for a version. It adds that version to query.
func (v *visit) beginDraft(index uint64, query url.Values) view {
	query.Set("index", strconv.FormatUint(index, 10))
	return v.redirectToEditor(query)
}

// redirectToEditor redirects to the editor's URL with a query, to which it adds the current epoch.
func (v *visit) redirectToEditor(query url.Values) view {
	if epoch := v.Epoch(); epoch != "" {
		query.Set("epoch", epoch)
	}
	target := v.Path()
	if len(query) > 0 {
		target += "?" + query.Encode()
	}
	return redirect(target)
}

// editor serves the page of an editor, which starts over if the browser has signed out since it was opened.
func (h *Handler) editor(section string, f pageFunc) http.HandlerFunc {
	return h.page(section, func(ctx context.Context, v *visit) (view, error) {
		if v.request.URL.Query().Get("epoch") != v.Epoch() {
			return v.redirectToEditor(url.Values{}), nil
		}
		return f(ctx, v)
	})
}

// SaveURL returns the URL to which an editor submits its form. It differs from the page's own: if the agent cannot be reached,
// Chromium would otherwise replace the editor's entry of the history with its error page.
func (v *visit) SaveURL() string {
	query := v.request.URL.Query()
	attempts, _ := strconv.Atoi(query.Get("attempt")) // 0 before the first
	query.Set("attempt", strconv.Itoa(attempts+1))
	return v.Path() + "?" + query.Encode()
}

// Epoch returns a value that changes whenever the browser signs out. It is empty until the first time.
func (v *visit) Epoch() string { return readCookie(v.request, epochCookie) }

// nextEpoch returns the cookie that begins a new epoch.
func (v *visit) nextEpoch() *http.Cookie {
	const length = 8 // enough to differ from the browser's earlier epochs; it is no secret
	return newEpochCookie(v.request, v.Root, rand.Text()[:length])
}

func newEpochCookie(r *http.Request, path, epoch string) *http.Cookie {
	const lifetime = 400 * 24 * 60 * 60 // seconds; the most that browsers allow
	c := newCookie(r, path, epochCookie, epoch)
	c.MaxAge = lifetime // a browser that was closed can still restore its windows with their history
	c.Secure = false    // otherwise a page of the same host without TLS could neither read nor replace it
	return c
}
