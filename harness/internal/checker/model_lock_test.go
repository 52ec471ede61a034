package checker

import (
	"testing"
	"time"

	"tribune/linearizability"
)

const modelLease = 10 * tick

// lockModel is a lease with fencing tokens, and its clients.
type lockModel struct {
	*recorder
	reentrant bool
	owner     int
	token     int64
	expiry    time.Duration
	inFlight  []int64 // the tokens of the releases that have yet to arrive

	grants map[int]int64         // by client: the token of its grant; 0: none
	busy   map[int]time.Duration // by client: the return of its last operation
}

func (m *lockModel) isHeld() bool { return m.now+tick < m.expiry } // when the next operation takes effect

func (m *lockModel) expire() { m.now += modelLease }

// perform records an operation, which begins after the client's last one has returned.
func (m *lockModel) perform(client int, kind linearizability.Kind, outcome linearizability.Outcome) *Op {
	o := m.record(by(client, op(kind, "", 0)), outcome)
	o.Call = max(o.Call, m.busy[client]+1)
	o.Return = max(o.Return, o.Call)
	m.busy[client] = o.Return
	return o
}

func (m *lockModel) acquire(client int) {
	outcome, applied := m.fate()
	switch {
	case m.isHeld() && !(m.reentrant && m.owner == client):
		outcome = linearizability.Failed
	case applied:
		if !m.isHeld() {
			m.token++
		}
		m.owner = client
		m.expiry = m.now + tick + modelLease
	}
	if o := m.perform(client, Acquire, outcome); o.succeeded() {
		o.Position = m.token
		m.grants[client] = m.token
	}
}

func (m *lockModel) renew(client int) *Op {
	outcome, applied := m.fate()
	held := m.isHeld() && m.token == m.grants[client]
	if held && applied {
		m.expiry = m.now + tick + modelLease
	}
	o := m.perform(client, Renew, outcome)
	o.Done = held && o.succeeded()
	return o
}

func (m *lockModel) release(client int) {
	outcome, applied := m.fate()
	switch {
	case outcome == linearizability.OK:
		m.free(m.grants[client])
	case applied:
		m.inFlight = append(m.inFlight, m.grants[client])
	}
	m.perform(client, Release, outcome)
	delete(m.grants, client)
}

func (m *lockModel) free(token int64) {
	if token == m.token {
		m.expiry = 0
	}
}

func (m *lockModel) deliverReleases() {
	for _, token := range m.inFlight {
		m.free(token)
	}
	m.inFlight = nil
}

// step lets a client that is not busy perform its next operation.
func (m *lockModel) step() {
	switch client := m.number(1, 2); {
	case m.busy[client] >= m.now+tick:
		m.now += tick
	case m.grants[client] == 0:
		m.acquire(client)
	case m.flip():
		m.release(client)
	default:
		m.renew(client)
	}
}

func TestLockAgainstAModel(t *testing.T) {
	const first, second = 3, 4 // the clients of the scenes
	checkModel(t, map[string]defect[*lockModel]{
		"grants a held lock": {TwoHolders, func(m *lockModel) {
			m.acquire(first)
			m.free(m.token)
			m.acquire(second)
			m.release(first)
		}},
		"renews an expired lease": {TwoHolders, func(m *lockModel) {
			m.acquire(first)
			m.expire()
			m.acquire(second)
			m.renew(first).Done = true
		}},
		"refuses a renewal": {UnfoundedRefusal, func(m *lockModel) {
			m.acquire(first)
			m.renew(first).Done = false
		}},
		"gives a token to two clients": {linearizability.TwoHolders, func(m *lockModel) {
			m.acquire(first)
			m.release(first)
			m.token--
			m.acquire(second)
		}},
		"counts down": {linearizability.TokenWentBack, func(m *lockModel) {
			m.token++
			m.acquire(first)
			m.release(first)
			m.token -= 2
			m.acquire(second)
			m.token++
		}},
	}, func(r *recorder, scene func(*lockModel)) Result {
		m := &lockModel{recorder: r, reentrant: r.flip(), grants: map[int]int64{}, busy: map[int]time.Duration{}}
		steps := []func(){m.step, m.step, m.step, m.step, m.step, m.deliverReleases, m.expire}
		m.repeat(steps...)
		m.expire()
		m.alone(func() { scene(m) })
		m.repeat(steps...)
		return Lock(m.run(), LockRules{Lease: modelLease, Fenced: true})
	})
}
