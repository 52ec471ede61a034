package ui

import (
	"cmp"
	"context"
	"mime"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"tribune/impl/api"
	"tribune/impl/fsm/overview"
)

func (v *visit) key() string { return unmarkKey(v.request.PathValue("key")) }

// Breadcrumbs returns the links to the folders above a key or folder.
func (l links) Breadcrumbs(key string) []link {
	// A key can have thousands of segments, and each link repeats those before it. So the last
	// link covers all remaining segments.
	const maxFolderLinks = 16
	breadcrumbs := []link{{Text: "Keys", URL: l.KeyLink("kv", "")}}
	folder := ""
	for _, name := range strings.SplitAfterN(parent(key), "/", maxFolderLinks) {
		if folder += name; name != "" {
			breadcrumbs = append(breadcrumbs, link{Text: strings.TrimSuffix(name, "/"), URL: l.KeyLink("kv", folder)})
		}
	}
	return breadcrumbs
}

// baseName returns the last segment of a key or folder.
func baseName(key string) string { return key[len(parent(key)):] }

// keyRow is an entry of a folder.
type keyRow struct {
	Key    string
	Name   string // relative to the folder; empty for a key with the folder's own name
	Folder bool
}

// folder returns one page of the entries of a folder or, with a search, of the matching keys below it.
func (v *visit) folder(ctx context.Context, folder string, size int) (list[keyRow], error) {
	p := newPager(v, size, listing[keyRow]{
		texts:   func(r keyRow) []string { return append(strings.Split(r.Name, "/"), r.Name) },
		compare: func(a, b keyRow) int { return falseFirst(!a.Folder, !b.Folder) },
	})
	add := func(key string) {
		name := key[len(folder):]
		p.add(keyRow{Key: key, Name: name, Folder: strings.HasSuffix(name, "/")})
	}
	err := v.eachKey(ctx, folder, v.Search != "", add)
	if isListDenied(err) && v.Search != "" { // the search may name a subfolder that the token may list
		err = v.eachKey(ctx, folder+strings.Trim(v.Search, "/")+"/", true, add)
	}
	if isListDenied(err) {
		err = errorf(http.StatusForbidden, "Search for the whole name of a folder that your token may list. %v", err)
	}
	return p.page(), err
}

// isListDenied reports whether err is a refusal under acl.enable_key_list_policy.
func isListDenied(err error) bool {
	return statusOf(err) == http.StatusForbidden && strings.Contains(err.Error(), "key:list")
}

func folderPage(ctx context.Context, v *visit) (view, error) {
	folder := v.key()
	switch { // redirect the URLs that Consul's UI uses
	case folder == "" || strings.HasSuffix(folder, "/"):
	case baseName(folder) == "create":
		return redirect(v.KeyLink("create", parent(folder))), nil
	case strings.HasSuffix(folder, "/edit"):
		return redirect(v.KeyLink("key", strings.TrimSuffix(folder, "/edit"))), nil
	default:
		return redirect(v.KeyLink("kv", folder+"/")), nil
	}
	l, err := v.folder(ctx, folder, rowsPerPage)
	page := view{template: "folder", Title: "Keys", SearchScope: "keys", Data: struct {
		Folder string
		Keys   list[keyRow]
	}{folder, l}}
	if folder != "" {
		page.Title, page.SearchScope = baseName(folder), "this folder"
	}
	return page, err
}

// existingEntry returns the entry of the key in the URL.
func (v *visit) existingEntry(ctx context.Context) (*api.DirEntry, error) {
	e, err := v.entry(ctx, v.key())
	if err == nil && e == nil {
		err = v.notFoundError("key", v.key())
	}
	return e, err
}

func keyPage(ctx context.Context, v *visit) (view, error) {
	e, err := v.existingEntry(ctx)
	if err != nil {
		return view{}, err
	}
	var holder overview.Page[overview.Session]
	if e.Session != "" {
		err = ignoreDenied(v.get(ctx, sessionsPath, url.Values{"id": {e.Session}}, &holder))
	}
	return view{template: "key", Title: baseName(e.Key), Data: struct {
		Entry  *api.DirEntry
		Value  value
		Holder []overview.Session
	}{e, newValue(e.Value), holder.Items}}, err
}

func redirectToKey(_ context.Context, v *visit) (view, error) {
	return redirect(v.KeyLink("key", v.key())), nil
}

func downloadKey(ctx context.Context, v *visit) (view, error) {
	e, err := v.existingEntry(ctx)
	if err != nil {
		return view{}, err
	}
	return view{handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		name := map[string]string{"filename": visibleName(path.Base(e.Key))}
		w.Header().Set("Content-Type", "text/plain")
		w.Header().Set("Content-Security-Policy", "sandbox")
		w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", name))
		_, _ = w.Write(e.Value) // an error means that the client has disconnected
	})}, nil
}

// editor is the form for a value.
type editor struct {
	draft
	Key   string // the key, or its folder if New is set
	New   bool
	Name  string // name of the new key, relative to its folder
	Text  string
	CRLF  bool
	Flags uint64 // of the entry being replaced

	// Replaces is the Name that turned out to exist. Index and Flags belong to that key, and to no other.
	Replaces string

	Error       error
	Conflict    bool
	Stored      *value       // the current value after a conflict; nil if the key was deleted
	Differences []difference // from Stored
}

func (e editor) view() view {
	page := view{template: "editor", Title: baseName(e.Key), Static: true, Editor: true, Data: e}
	page.status = statusOf(cmp.Or(e.Error, e.ReadError))
	if e.New {
		page.Title = "New key"
	}
	if e.Conflict {
		page.status = http.StatusConflict
	}
	return page
}

func editPage(ctx context.Context, v *visit) (view, error) {
	entry, err := v.entry(ctx, v.key())
	stored := cmp.Or(entry, &api.DirEntry{})
	val := newValue(stored.Value)
	d, begun := v.draft(stored.ModifyIndex, err)
	switch {
	case d.Outdated || d.ReadError != nil: // whatever has become of the key, the browser needs a form for what was typed
	case err != nil:
		return view{}, err
	case entry == nil:
		return view{}, v.notFoundError("key", v.key())
	case !val.Editable:
		return redirect(v.KeyLink("key", v.key())), nil
	case !begun:
		return v.beginDraft(stored.ModifyIndex, hiddenFields(stored.Flags, val.CRLF)), nil
	}
	e := editor{draft: d, Key: v.key(), CRLF: val.CRLF, Flags: stored.Flags}
	if entry == nil { // saving may create it again, as it was
		query := v.request.URL.Query()
		e.Flags, _ = strconv.ParseUint(query.Get("flags"), 10, 64) // 0 if there are none
		e.CRLF = query.Has("crlf")
	}
	if val.Editable {
		e.Text = string(stored.Value)
	}
	return e.view(), nil
}

// hiddenFields returns what the URL of an editor must remember of a key besides its index, in case the key is deleted.
func hiddenFields(flags uint64, crlf bool) url.Values {
	fields := url.Values{}
	if flags != 0 {
		fields.Set("flags", strconv.FormatUint(flags, 10))
	}
	if crlf {
		fields.Set("crlf", "true")
	}
	return fields
}

func createPage(_ context.Context, v *visit) (view, error) {
	return editor{Key: v.key(), New: true}.view(), nil
}

func (v *visit) numberField(name string) (uint64, error) {
	n, err := strconv.ParseUint(v.field(name), 10, 64)
	if err != nil {
		return 0, errorf(http.StatusBadRequest, "The form has no valid %s. Nothing was changed.", name)
	}
	return n, nil
}

// readReplaced sets Index and Flags from the submitted form.
func (e *editor) readReplaced(v *visit) (err error) {
	if e.Index, err = v.numberField("index"); err != nil {
		return err
	}
	e.Flags, err = v.numberField("flags")
	return err
}

func saveKey(ctx context.Context, v *visit) (view, error) {
	e := editor{Key: v.key(), Text: v.field("value"), CRLF: v.field("crlf") == "true"}
	if err := e.readReplaced(v); err != nil {
		return view{}, err
	}
	return e.save(ctx, v), nil
}

func createKey(ctx context.Context, v *visit) (view, error) {
	name := strings.TrimLeft(v.field("name"), "/") // as "kv get" and "kv delete" read it
	e := editor{Key: v.key(), New: true, Name: name, Text: v.field("value")}
	if name == "" && v.field("name") != "" {
		e.Error = errorf(http.StatusBadRequest, "the name has only slashes")
		return e.view(), nil
	}
	if e.Name != "" && e.Name == v.field("replaces") {
		e.Replaces = e.Name
		if err := e.readReplaced(v); err != nil {
			return view{}, err
		}
	}
	return e.save(ctx, v), nil
}

// save stores the value. If it cannot, it shows the form again, so that the visitor's text is not lost.
func (e editor) save(ctx context.Context, v *visit) view {
	key := e.Key + e.Name
	if e.Index == 0 && v.hasCreated(v.creationID()) {
		e.Error = alreadyCreated("key")
		return e.view()
	}
	submitted := fromTextArea(e.Text, e.CRLF)
	saved, err := v.checkAndSet(ctx, api.TxnKVOp{
		Verb: api.TxnCAS, Key: key, Value: submitted, Index: e.Index, Flags: e.Flags,
	})
	switch {
	case saved: // also if it has replaced a key: an earlier request with this ID may have tried to create one
		return v.created(v.creationID(), redirect(v.KeyLink("key", key)))
	case len(submitted) > v.Config.MaxValueSize && statusOf(err) == http.StatusRequestEntityTooLarge:
		// The API's text is Consul's, with a link to its manual.
		err = errorf(http.StatusRequestEntityTooLarge, "The value is too large: it has %s, and limits.kv_max_value_size allows %s.",
			count(len(submitted), "byte"), number(v.Config.MaxValueSize))
	}
	if err != nil {
		e.Error = err
		return v.writeFailed(err, e.view())
	}
	current, err := v.entry(ctx, key)
	if err != nil {
		e.Error = err
		return e.view()
	}
	e.Conflict = true
	e.Replaces = e.Name
	e.Index = 0
	if current != nil {
		e.Index, e.Flags, e.Stored = current.ModifyIndex, current.Flags, new(newValue(current.Value))
		e.Differences = valueDifferences(current.Value, submitted)
	}
	return e.view()
}

func deleteKey(ctx context.Context, v *visit) (view, error) {
	index, err := v.numberField("index")
	if err != nil {
		return view{}, err
	}
	deleted, err := v.checkAndSet(ctx, api.TxnKVOp{Verb: api.TxnDeleteCAS, Key: v.key(), Index: index})
	if err == nil && !deleted {
		err = errorf(http.StatusConflict, "The key %q has changed since you opened it, and was not deleted.", v.key())
	}
	return redirect(v.KeyLink("kv", parent(v.key()))), err
}
