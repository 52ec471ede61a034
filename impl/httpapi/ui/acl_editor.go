package ui

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/api"
)

// aclEditor is the form for a policy, role or token. If saving fails, it is shown again with the visitor's input.
type aclEditor struct {
	aclFields
	Kind       aclKind
	New        bool
	Own        bool          // it is the visitor's token
	Outdated   bool          // as in draft
	ReadError  error         // as in draft
	Lifetime   string        // of a new token, as typed
	Identities identityTexts // as typed
	Lists      []choiceList

	Error       error
	Stored      *aclFields   // the current version after a conflict
	Differences []difference // from Stored
}

func (k aclKind) createPage(ctx context.Context, v *visit) (view, error) {
	return aclEditor{Kind: k, New: true}.view(ctx, v)
}

func (k aclKind) editPage(ctx context.Context, v *visit) (view, error) {
	e := aclEditor{Kind: k, aclFields: aclFields{ID: v.pathValue("id")}}
	object, err := k.readOriginal(ctx, v, e.ID)
	if err == nil {
		e.aclFields = object.fields()
	}
	if err == nil && k == tokenKind {
		var own string
		own, err = v.ownAccessor(ctx)
		e.Own = e.ID == own
	}
	readErr := err
	if isMissing(err) { // a deletion only makes a draft outdated
		readErr = nil
	}
	d, begun := v.draft(e.Index, readErr)
	switch {
	case begun: // whatever has become of the object, the browser needs a form for what was typed
	case err != nil:
		return view{}, err
	default:
		return v.beginDraft(e.Index, url.Values{}), nil
	}
	e.Index = d.Index
	e.Outdated = d.Outdated
	e.ReadError = d.ReadError
	e.Identities = identityTextsOf(e.ACLGrants)
	return e.view(ctx, v)
}

// submitted returns the editor with the visitor's input. The identities are still text: see parseIdentities.
func (k aclKind) submitted(v *visit) aclEditor {
	identities := identityTexts{Services: v.field(servicesField), Nodes: v.field(nodesField)}
	return aclEditor{Kind: k, Identities: identities, aclFields: aclFields{
		Name:        v.wordField("name"),
		Description: v.field("description"),
		Rules:       v.field("rules"),
		ACLGrants:   api.ACLGrants{Policies: v.chosen(policyKind)},
		Roles:       v.chosen(roleKind),
	}}
}

func (k aclKind) create(ctx context.Context, v *visit) (view, error) {
	e := k.submitted(v)
	e.New = true
	if k == tokenKind {
		return e.createToken(ctx, v)
	}
	if v.hasCreated(v.creationID()) {
		return e.failed(ctx, v, alreadyCreated(string(k)))
	}
	if err := e.parseIdentities(v, api.ACLGrants{}); err != nil {
		return e.failed(ctx, v, err)
	}
	object := k.newObject()
	object.edit(e.aclFields)
	if err := k.write(ctx, v, object); err != nil {
		return e.creationFailed(ctx, v, err)
	}
	return v.created(v.creationID(), redirect(v.Link("acls", k.Plural(), object.fields().ID))), nil
}

// createToken responds with the new token's secret. A redirect would have to carry it in a URL or a cookie.
func (e aclEditor) createToken(ctx context.Context, v *visit) (view, error) {
	e.ID = v.field("accessor")
	e.Local = v.field("local") == "true"
	e.Lifetime = v.wordField("lifetime")
	if v.hasCreated(e.ID) {
		return e.tokenAlreadyCreated(ctx, v)
	}
	if v.hasCreated(v.creationID()) {
		return e.failed(ctx, v, alreadyCreated(string(tokenKind)))
	}
	if err := checkLifetime(e.Lifetime); err != nil {
		return e.failed(ctx, v, err)
	}
	if err := e.parseIdentities(v, api.ACLGrants{}); err != nil {
		return e.failed(ctx, v, err)
	}
	t := &tokenObject{ACLToken: api.ACLToken{AccessorID: e.ID, Local: e.Local}, ExpirationTTL: e.Lifetime}
	t.edit(e.aclFields)
	err := tokenKind.write(ctx, v, t)
	if accessorInUse(err) { // an earlier request has succeeded, perhaps in spite of an error
		page, err := e.tokenAlreadyCreated(ctx, v)
		return v.created(e.ID, page), err
	}
	if err != nil {
		return e.creationFailed(ctx, v, err)
	}
	// The view is kept for a double click, so it must be small.
	shown := api.ACLToken{AccessorID: t.AccessorID, SecretID: t.SecretID, Description: clip(maxListedDescription, t.Description)}
	shown.Local = t.Local
	page := view{template: "token-secret", Title: "Token created", Data: shown}
	page.isOutdated = func(ctx context.Context, v *visit) bool { return v.isDeleted(ctx, shown) }
	return v.created(e.ID, page), nil
}

// tokenAlreadyCreated shows the form again, for another token.
func (e aclEditor) tokenAlreadyCreated(ctx context.Context, v *visit) (view, error) {
	err := errorf(http.StatusConflict, "This form has already created the token %s, which may have been deleted since. "+
		"Its secret is not shown again. Save to create another token.", e.ID)
	e.ID = ""
	return e.failed(ctx, v, err)
}

func checkLifetime(lifetime string) error {
	if lifetime == "" {
		return nil
	}
	if d, err := time.ParseDuration(lifetime); err != nil || d <= 0 {
		return errorf(http.StatusBadRequest,
			"The lifetime %q is not valid. Write minutes or hours, such as 30m or 720h, or leave it empty.", lifetime)
	}
	return nil
}

func (k aclKind) save(ctx context.Context, v *visit) (_ view, err error) {
	e := k.submitted(v)
	e.ID = v.pathValue("id")
	if e.Index, err = v.numberField("index"); err != nil {
		return view{}, err
	}
	object, err := k.readOriginal(ctx, v, e.ID)
	if err != nil {
		return e.failed(ctx, v, err)
	}
	stored := object.fields()
	e.Local = stored.Local
	e.TemplatedPolicies = stored.TemplatedPolicies
	if err := e.parseIdentities(v, stored.ACLGrants); err != nil {
		return e.failed(ctx, v, err) // the form keeps its index, so the next attempt still finds a conflict
	}
	if stored.Index != e.Index {
		return e.conflict(ctx, v)
	}
	object.edit(e.aclFields)
	e.aclFields = object.fields()
	switch err := k.write(ctx, v, object); {
	case indexStale(err):
		return e.conflict(ctx, v)
	case err != nil:
		return e.failed(ctx, v, err)
	}
	return redirect(v.Link("acls", k.Plural(), e.ID)), nil
}

// conflict shows the form beside the stored version, which saving again replaces.
func (e aclEditor) conflict(ctx context.Context, v *visit) (view, error) {
	object, err := e.Kind.readOriginal(ctx, v, e.ID)
	if err != nil {
		return e.failed(ctx, v, err)
	}
	e.Stored = new(object.fields())
	object.edit(e.aclFields)
	e.aclFields = object.fields()
	return e.view(ctx, v)
}

func (e aclEditor) failed(ctx context.Context, v *visit, err error) (view, error) {
	e.Error = err
	return e.view(ctx, v)
}

func (e aclEditor) creationFailed(ctx context.Context, v *visit, writeErr error) (view, error) {
	page, err := e.failed(ctx, v, writeErr)
	return v.writeFailed(writeErr, page), err
}

func (e aclEditor) view(ctx context.Context, v *visit) (_ view, err error) {
	// The form chooses a new token's accessor ID, so that reloading the page of the secret creates no second token.
	if e.Kind == tokenKind && e.ID == "" {
		if e.ID, err = uuid.GenerateUUID(); err != nil {
			return view{}, err
		}
	}
	stored := cmp.Or(e.Stored, &e.aclFields) // without a conflict, nothing is marked
	if e.Kind != policyKind {
		e.Lists = append(e.Lists, v.choices(ctx, "Policies", policyKind, e.Policies, stored.Policies))
	}
	if e.Kind == tokenKind {
		e.Lists = append(e.Lists, v.choices(ctx, "Roles", roleKind, e.Roles, stored.Roles))
	}
	if e.Stored != nil {
		e.Differences = e.differences()
	}
	page := view{template: "acl-editor", Title: "Edit " + string(e.Kind), Static: true, Editor: true, Data: e}
	page.status = statusOf(cmp.Or(e.Error, e.ReadError))
	if e.New {
		page.Title = "New " + string(e.Kind)
	}
	if e.Error != nil && e.FaultyLine() != "" {
		page.status = http.StatusBadRequest // the API says 500, for which a proxy may show a page of its own
	}
	if e.Stored != nil {
		page.status = http.StatusConflict
	}
	return page, nil
}

// Builtin reports whether the object is built in. The rules of such a policy cannot be changed.
func (e aclEditor) Builtin() bool { return isBuiltin(e.ID) }

// errorLinePattern matches the line number in the API's error about rules.
var errorLinePattern = regexp.MustCompile(`: line (\d+): `)

// FaultyLine quotes the line of the rules that e.Error names, if any, since a textarea has no line numbers.
func (e aclEditor) FaultyLine() string {
	match := errorLinePattern.FindStringSubmatch(e.Error.Error())
	if match == nil || e.Kind != policyKind {
		return ""
	}
	lines := strings.Split(visibleLines(e.Rules), "\n")
	n, _ := strconv.Atoi(match[1]) // a number that overflows is out of range below
	if n < 1 || n > len(lines) {
		return ""
	}
	return fmt.Sprintf("%d | %s", n, lines[n-1])
}
