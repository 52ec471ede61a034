package ui

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"slices"
	"strings"
	"sync"
)

// A browser can send a form again long after it has succeeded, as on a reload. A form that changes or deletes something
// names a version, and then fails. One that creates something would undo its later deletion, of which the servers keep
// no record. So such a form has an ID, which a success uses up, as does a write that may have succeeded.
//
// The browser remembers the used IDs in a cookie, for restarts and load balancers. The agent does too, since a browser
// may not have received the response.

const (
	creationsInAgent  = 10_000
	creationsInCookie = 50 // the length of a window's history in Chromium and Firefox
)

// creationKey returns the short hash by which a form's ID is remembered.
func creationKey(id string) string {
	sum := sha256.Sum256([]byte(id))
	return hex.EncodeToString(sum[:6])
}

// creations holds the latest forms that have created something through this agent.
type creations struct {
	mu   sync.Mutex
	keys []string // the oldest first
}

func (c *creations) add(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.keys = appendLatest(c.keys, key, creationsInAgent)
}

func (c *creations) contains(key string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Contains(c.keys, key)
}

// appendLatest appends a key, and drops the oldest beyond limit.
func appendLatest(keys []string, key string, limit int) []string {
	keys = append(keys, key)
	return keys[max(len(keys)-limit, 0):]
}

// browserCreations returns the forms with which the browser has created something.
func (v *visit) browserCreations() []string {
	return strings.FieldsFunc(readCookie(v.request, createdCookie), func(r rune) bool { return r == '.' })
}

// hasCreated reports whether the form with an ID has created something.
func (v *visit) hasCreated(id string) bool {
	if id == "" {
		return false
	}
	key := creationKey(id)
	return slices.Contains(v.browserCreations(), key) || v.creations.contains(key)
}

// created records that the form with an ID has created something. It returns page, with the browser's record.
func (v *visit) created(id string, page view) view {
	key := creationKey(id)
	v.creations.add(key)
	keys := appendLatest(v.browserCreations(), key, creationsInCookie)
	page.cookies = append(page.cookies, newCookie(v.request, v.Root, createdCookie, strings.Join(keys, ".")))
	return page
}

// writeFailed returns page, which shows the error of a creation. Unless the API has refused the request, the write may have
// taken effect all the same, so the form counts as used.
func (v *visit) writeFailed(err error, page view) view {
	if statusOf(err) < http.StatusInternalServerError {
		return page
	}
	return v.created(v.creationID(), page)
}

// creationID returns the ID of the submitted form, if it has one. A new token's accessor ID is a second one, which outlasts
// a failed write, so that the next Save cannot create a second token.
func (v *visit) creationID() string { return v.field("creation") }

// NextCreationID returns the ID for an editor's form. A refused form keeps its ID, since the history keeps that request too.
func (v *visit) NextCreationID() string {
	if id := v.creationID(); id != "" && !v.hasCreated(id) {
		return id
	}
	return rand.Text()
}

// alreadyCreated returns the error for a form that is sent again. what is the kind of object, such as "key".
func alreadyCreated(what string) error {
	return errorf(http.StatusConflict,
		"This form has already created the %s, or has tried to. It may have been deleted since. Save to create it again.", what)
}
