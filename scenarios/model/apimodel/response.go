package apimodel

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/model/jsondiff"
	"tribune/scenarios/model/mismatch"
)

// observation is an operation, prepared for the checker.
type observation struct {
	Op
	message   message
	signature string // identifies a write in the log; empty for other requests
	body      string // the response body in canonical form, if definite is set

	filtered  bool // the response says that ACLs have hidden a row
	faultFree bool // nothing disturbed the operation
	definite  bool // there is a response, and it cannot be an error that a fault caused
	ordered   bool // the operation must be linearizable

	mismatches map[int]*deviation // caches checker.mismatch, by version
}

func (c *checker) observe(op Op, faultFree bool) *observation {
	o := &observation{Op: op, message: op.request.encode(), mismatches: map[int]*deviation{}, faultFree: faultFree}
	o.filtered = o.Filtered || bytes.Contains(o.Body, []byte(`"ResultsFilteredByACLs":true`))
	if w, isWrite := o.request.(write); isWrite && o.message.cached {
		o.signature = w.signature() // the log does not name the token
	} else if isWrite {
		o.signature = o.caller.sign(w.signature())
	}
	switch o.Status {
	case 0:
		if o.faultFree && !o.Abandoned {
			c.violate(Available, "%v: failed without a fault: %s", o, o.Body)
		}
	case http.StatusOK, http.StatusBadRequest, http.StatusNotFound, http.StatusConflict, http.StatusRequestEntityTooLarge:
		o.definite = true
	case http.StatusForbidden:
		o.definite = o.faultFree || !bytes.Contains(o.Body, []byte("must be bootstrapped"))
	default:
		o.definite = o.faultFree // Consul reports most invalid requests with the same status as a lost leader
	}
	if o.message.cached && !o.faultFree {
		o.definite = false
	}
	if o.definite && !(o.message.statusOnly && o.Status == http.StatusOK) {
		c.readBody(o)
	}
	switch o.request.(type) {
	case stateless, protected, authorizeRead, coordinate, unprintable:
	case sessionRenew, write:
		o.ordered = true
	default:
		isConfirmed := c.ConfirmsDefaultReads && o.wait == 0
		o.ordered = o.mode == Consistent || o.mode == Default && (o.faultFree || isConfirmed)
	}
	return o
}

// readBody sets o.body. It first checks the forms of empty values, which the canonical form does not tell apart.
func (c *checker) readBody(o *observation) {
	v, isJSON := jsondiff.Parse(o.Body)
	if !isJSON {
		o.body = string(o.Body)
		return
	}
	if c.EmptyForms && o.Status == http.StatusOK {
		if err := o.message.checkEmptyForms(v); err != nil {
			c.report(Responses, mismatch.In(err, "in the response to %s %s", o.message.method, o.message.path))
		}
	}
	o.body = o.message.canonical(v)
}

// matches reports whether the operation got the response r, apart from its index.
func (o *observation) matches(r response) bool {
	// In a shared list, the hidden rows may be those of other clients.
	mayHide := o.message.shared && o.caller != caller{} && o.caller != anonymous
	return o.Status == r.status && (o.filtered == r.filtered || o.filtered && mayHide) && o.matchesBody(r) &&
		checkDistances(o.Body, r.distances) == nil
}

func (o *observation) matchesBody(r response) bool {
	switch {
	case o.message.statusOnly && r.text == "":
		return true
	case r.bodies != nil:
		return slices.ContainsFunc(r.bodies, func(b []byte) bool { return canonical(b) == o.body })
	case r.status == http.StatusOK:
		return string(o.Body) == r.text
	}
	has := func(text string) bool { return bytes.Contains(o.Body, []byte(text)) }
	return has(r.text) || slices.ContainsFunc(r.otherTexts, has)
}

// equal reports whether two responses to one request show the same result.
func (r response) equal(other response) bool {
	if r.content != nil {
		r.bodies, other.bodies = r.content, other.content
	}
	return r.status == other.status && r.text == other.text && slices.EqualFunc(r.bodies, other.bodies,
		func(a, b []byte) bool { return bytes.Equal(a, b) || canonical(a) == canonical(b) })
}

// mismatch returns why an operation cannot be linearized at a version as a read or a no-op write, or nil if it can.
func (c *checker) mismatch(o *observation, ver int) *deviation {
	m, known := o.mismatches[ver]
	if known {
		return m
	}
	explains := func(u outcome) bool { return u.signature == o.signature && o.matches(u.response) }
	if slices.ContainsFunc(c.versions[ver].noOps, explains) {
		return nil
	}
	for _, in := range slices.Backward(c.possibleInputs(o, ver)) {
		if m = c.mismatchWith(o, ver, in); m == nil {
			break
		}
	}
	o.mismatches[ver] = m
	return m
}

func (c *checker) mismatchWith(o *observation, ver int, in inputs) *deviation {
	r, changed := c.evaluate(o, ver, in)
	switch {
	case !o.matches(r):
		return &deviation{want: r}
	case changed:
		return &deviation{reason: errors.New("the write was acknowledged, but it is not the next one in the log")}
	}
	if reason := c.indexMismatch(o, ver, in, r); reason != nil {
		return &deviation{reason: reason}
	}
	return nil
}

// evaluate returns the model's response to an operation at a version.
func (c *checker) evaluate(o *observation, ver int, in inputs) (_ response, changed bool) {
	s := &step{state: c.versions[ver].state, inputs: in}
	if o.signature != "" {
		s.state = s.clone()
	}
	r := s.execute(o.request)
	return r, s.changed
}

// inputsAt returns the inputs of an operation that runs at a version and a time of day, without reaching the log.
func (c *checker) inputsAt(o *observation, ver int, now time.Time) inputs {
	v := &c.versions[ver]
	return inputs{
		access: v.resolveSecret(o.secret(v.state), now, c.ACL),
		index:  v.index + 1, id: "new", secret: "new secret", now: now, asOf: math.MaxUint64,
	}
}

// possibleInputs returns the inputs with which an operation can have run. They differ in what depends on a server's
// clock: which tokens have expired, and whether lock-delays are still running.
func (c *checker) possibleInputs(o *observation, ver int) []inputs {
	v := &c.versions[ver]
	from, to := c.earliestClock(o.Call), c.Clocks.Epoch.Add(o.Return+c.Clocks.Offset)
	base := c.inputsAt(o, ver, from)
	all := []inputs{base}
	for _, t := range rows(v.tokens, func(t token) bool { return t.expired(to) && !t.expired(from) }) {
		if t.AccessorID == base.access.accessor || strings.HasPrefix(o.message.path, "/v1/acl/token") {
			all = append(all, c.inputsAt(o, ver, t.ExpirationTime))
		}
	}
	for key, l := range v.lockDelays {
		w, _ := o.request.(kvWrite)
		if (w.Verb == "lock" && w.Key == key || bytes.Contains(o.Body, bytes.Trim(marshal(lockDelayError(key)), `"`))) &&
			c.delayMayLast(l, o.Call) {
			base.delayed = append(base.delayed, key)
		}
	}
	if base.delayed != nil {
		all = append(all, base)
	}
	return all
}

// delayMayLast reports whether a lock-delay can have lasted until a time. A restart or an outage starts the delay anew.
func (c *checker) delayMayLast(l lockDelay, t time.Duration) bool {
	limit := c.Clocks.maxElapsed(l.longest) + latency
	end, found := c.faultFreeFor(c.versions[c.versionAt(l.index)].committed, limit)
	return !found || t <= end || !c.faultFree(t-limit, t+limit)
}

// indexMismatch checks X-Consul-Index. It returns why the index is wrong, or nil. If the model does not predict the
// index, the result must be the same in all versions since that index (or since reapIndex, if that is higher), given
// the token's present permissions.
func (c *checker) indexMismatch(o *observation, ver int, in inputs, r response) error {
	v := &c.versions[ver]
	switch {
	case !r.indexed:
		return nil
	case o.Index == 0:
		return errors.New("X-Consul-Index is missing or 0")
	case c.versionAt(o.Index) > ver:
		return fmt.Errorf("X-Consul-Index is %d, which belongs to a later state", o.Index)
	case r.index != 0:
		// After a restore all indexes are at least that of the restore, except the ModifyIndex of a single key.
		read, isKV := o.request.(kvRead)
		if o.Index == max(r.index, v.restoreIndex) || o.Index == r.index && isKV && !read.lists() {
			return nil
		}
		return mismatch.Got("X-Consul-Index is %d", o.Index).Want("%d", max(r.index, v.restoreIndex))
	}
	for i := ver; i > max(c.versionAt(max(o.Index, v.reapIndex)), ver-c.lookBack); i-- {
		if earlier, _ := c.evaluate(o, i-1, in); !earlier.equal(r) {
			return fmt.Errorf("X-Consul-Index is %d, but the result changed at index %d", o.Index, c.versions[i].index)
		}
	}
	return nil
}
