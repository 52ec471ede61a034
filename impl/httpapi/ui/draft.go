package ui

import (
	"net/url"
	"strconv"
)

// After Back, a browser may load an editor again, and put what was typed into its fields, but not into the hidden
// ones. The index of the new page would then let the old text replace a version that the visitor has never seen.
// Only the URL stays the same, so it holds the index, from before anything can be typed.

// A draft ties an editor to the version of a key or ACL object with which it was first opened.
type draft struct {
	Index    uint64 // ModifyIndex of the version that saving may replace
	Outdated bool   // the form was loaded again after that version had been replaced or deleted
}

// draft returns the draft that the URL names, if any. stored is the current ModifyIndex, or 0 after a deletion.
func (v *visit) draft(stored uint64) (d draft, ok bool) {
	index, err := strconv.ParseUint(v.request.URL.Query().Get("index"), 10, 64)
	return draft{Index: index, Outdated: index != stored}, err == nil
}

// beginDraft redirects to the editor's URL for a version. It adds that version to query.
func (v *visit) beginDraft(index uint64, query url.Values) view {
	query.Set("index", strconv.FormatUint(index, 10))
	return redirect(v.Path() + "?" + query.Encode())
}
