package apimodel

import (
	"bytes"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"
)

// observation is an operation, prepared for the checker.
type observation struct {
	Op
	message   message
	signature string // identifies a write in the log; empty for other requests
	body      string // the response body in canonical form, if definite is set

	definite bool // there is a response, and it cannot be an error that a fault caused
	ordered  bool // the operation must be linearizable

	mismatches map[int]string // caches checker.mismatch, by version
}

func (c *checker) observe(op Op) {
	o := &observation{Op: op, message: op.request.encode(), mismatches: map[int]string{}}
	faultFree := c.faultFree(o.Call, o.Return)
	if w, isWrite := o.request.(write); isWrite {
		o.signature = w.signature()
	}
	switch o.Status {
	case 0:
		if faultFree && !o.Abandoned {
			c.violate(Available, "%v: failed without a fault: %s", o, o.Body)
		}
	case http.StatusOK, http.StatusBadRequest, http.StatusNotFound, http.StatusConflict, http.StatusRequestEntityTooLarge:
		o.definite = true
	default:
		o.definite = faultFree // Consul reports most invalid requests with the same status as a lost leader
	}
	if o.definite {
		o.body = o.message.canonical(o.Body)
	}
	switch o.request.(type) {
	case stateless:
	case sessionRenew, write:
		o.ordered = true
	default:
		o.ordered = o.mode == Consistent || o.mode == Default && faultFree
	}
	c.ops = append(c.ops, o)
}

// matches reports whether the operation got the response r, apart from its index.
func (o *observation) matches(r response) bool {
	switch {
	case o.Status != r.status:
		return false
	case o.message.statusOnly:
		return true
	case r.bodies != nil:
		return slices.ContainsFunc(r.bodies, func(b []byte) bool { return canonical(b) == o.body })
	case r.status == http.StatusOK:
		return string(o.Body) == r.text
	}
	return strings.Contains(string(o.Body), r.text)
}

// diff describes the difference between the operation's response and r.
func (o *observation) diff(r response) string {
	want := r.text
	if r.bodies != nil {
		want = canonical(r.bodies[0])
	}
	got, common := o.body, 0
	for common < min(len(got), len(want)) && got[common] == want[common] {
		common++
	}
	if skip := common - maxShown/2; skip > 0 {
		got, want = "..."+got[skip:], "..."+want[skip:]
	}
	return fmt.Sprintf("got %d %s, want %d %s", o.Status, abbreviate(got), r.status, abbreviate(want))
}

func (r response) equal(other response) bool {
	return r.status == other.status && r.text == other.text && slices.EqualFunc(r.bodies, other.bodies,
		func(a, b []byte) bool { return bytes.Equal(a, b) || canonical(a) == canonical(b) })
}

// mismatch returns why an operation cannot be linearized at a version as a read or a no-op write, or "" if it can.
func (c *checker) mismatch(o *observation, ver int) string {
	reason, known := o.mismatches[ver]
	if known {
		return reason
	}
	v := &c.versions[ver]
	explains := func(u outcome) bool { return u.signature == o.signature && o.matches(u.response) }
	if slices.ContainsFunc(v.noOps, explains) {
		return ""
	}
	for _, in := range slices.Backward(c.possibleInputs(o, v)) {
		switch r, changed := c.evaluate(o, ver, in); {
		case !o.matches(r):
			reason = o.diff(r)
		case changed:
			reason = "the write was acknowledged, but it is not the next one in the log"
		default:
			reason = c.indexMismatch(o, ver, in, r)
		}
		if reason == "" {
			break
		}
	}
	o.mismatches[ver] = reason
	return reason
}

// evaluate returns the model's response to an operation at a version.
func (c *checker) evaluate(o *observation, ver int, in inputs) (_ response, changed bool) {
	s := &step{state: c.versions[ver].state, inputs: in}
	if o.signature != "" {
		s.state = s.clone()
	}
	r := o.request.apply(s)
	return r, s.changed
}

// possibleInputs returns the inputs with which an operation can have run. They differ in what depends on a server's
// clock: which tokens have expired, and whether lock-delays are still running.
func (c *checker) possibleInputs(o *observation, v *version) []inputs {
	from, to := c.Clocks.Epoch.Add(o.Call-c.Clocks.Offset), c.Clocks.Epoch.Add(o.Return+c.Clocks.Offset)
	base := inputs{index: v.index + 1, id: "new", secret: "new secret", now: from, asOf: math.MaxUint64}
	all := []inputs{base}
	if strings.HasPrefix(o.message.path, "/v1/acl/token") {
		for _, t := range rows(v.tokens, func(t token) bool { return t.expired(to) && !t.expired(from) }) {
			in := base
			in.now = t.ExpirationTime
			all = append(all, in)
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

// delayMayLast reports whether a lock-delay can have lasted until a time. A server restart starts the delay anew.
func (c *checker) delayMayLast(l lockDelay, t time.Duration) bool {
	limit := c.Clocks.maxElapsed(l.delay) + latency
	end, found := c.faultFreeFor(c.versions[c.versionAt(l.index)].committed, limit)
	return !found || t <= end || !c.faultFree(t-limit, t+limit)
}

// indexMismatch checks X-Consul-Index. It returns why the index is wrong, or "". If the model does not predict the
// index, the result must be the same in all versions since that index (or since reapIndex, if that is higher).
func (c *checker) indexMismatch(o *observation, ver int, in inputs, r response) string {
	v := &c.versions[ver]
	switch {
	case !r.indexed:
		return ""
	case o.Index == 0:
		return "X-Consul-Index is missing or 0"
	case c.versionAt(o.Index) > ver:
		return fmt.Sprintf("X-Consul-Index is %d, which belongs to a later state", o.Index)
	case r.index != 0:
		// After a restore all indexes are at least that of the restore, except the ModifyIndex of a single key.
		read, isKV := o.request.(kvRead)
		if o.Index == max(r.index, v.restoreIndex) || o.Index == r.index && isKV && !read.lists() {
			return ""
		}
		return fmt.Sprintf("X-Consul-Index is %d, want %d", o.Index, max(r.index, v.restoreIndex))
	}
	for i := ver; i > c.versionAt(max(o.Index, v.reapIndex)); i-- {
		if earlier, _ := c.evaluate(o, i-1, in); !earlier.equal(r) {
			return fmt.Sprintf("X-Consul-Index is %d, but the result changed at index %d", o.Index, c.versions[i].index)
		}
	}
	return ""
}
