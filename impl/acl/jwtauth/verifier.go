package jwtauth

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"golang.org/x/time/rate"

	"tribune/impl/acl/binding"
	"tribune/impl/api"
)

const (
	// refreshInterval is how often keys are fetched without a login's demand, and so about how long a withdrawn
	// key goes on working.
	refreshInterval = time.Minute
	// maxKeyAge is how long keys work while their source fails.
	maxKeyAge = 24 * time.Hour

	// Logins need no token, so the fetches that they cause are limited, for each method.
	demandBurst    = 4
	demandInterval = 2 * time.Second
)

var errSignature = errors.New("failed to verify id token signature")

// A Verifier verifies JWTs for any number of auth methods, and caches their keys. A JWT that a cached key has signed
// never waits for a fetch. It is safe for concurrent use.
type Verifier struct {
	log  *slog.Logger
	ctx  context.Context // parent context of all fetches
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu      sync.Mutex
	methods map[methodKey]*method
}

// methodKey identifies a version of an auth method by its content, since a restore can reuse indexes.
type methodKey struct{ name, typ, config string }

func keyOf(m api.ACLAuthMethod) methodKey { return methodKey{m.Name, m.Type, string(m.Config)} }

// method is the state of an auth method.
type method struct {
	name string
	*Config
	demand *rate.Limiter

	// Verifier.mu guards these.
	used time.Time
	good *fetch // the last successful fetch, or nil
	last *fetch // the last fetch, which may be running, or nil
}

// A fetch is an attempt to get a method's keys. Concurrent logins share it.
type fetch struct {
	started time.Time
	done    chan struct{} // closed when keys and err are set
	keys    []jose.JSONWebKey
	err     error
}

func (f *fetch) running() bool {
	select {
	case <-f.done:
		return false
	default:
		return true
	}
}

// New returns a verifier without keys. The caller must close it.
func New(log *slog.Logger) *Verifier {
	v := &Verifier{log: log, methods: map[methodKey]*method{}}
	v.ctx, v.stop = context.WithCancel(context.Background())
	return v
}

// Close cancels all fetches and waits for them.
func (v *Verifier) Close() {
	v.mu.Lock()
	v.stop()
	v.mu.Unlock()
	v.wg.Wait()
}

func newMethod(m api.ACLAuthMethod) (*method, error) {
	c, err := Parse(m)
	if err != nil {
		return nil, err
	}
	return &method{name: m.Name, Config: c, demand: rate.NewLimiter(rate.Every(demandInterval), demandBurst)}, nil
}

// Check returns an error if a method that is about to be stored is invalid, or if its keys cannot be fetched.
// Otherwise those keys replace the cached ones.
func (v *Verifier) Check(ctx context.Context, stored api.ACLAuthMethod) error {
	m, err := newMethod(stored)
	if err != nil || m.source == nil {
		return err
	}
	f := &fetch{started: time.Now(), done: make(chan struct{})}
	if f.keys, err = m.fetchKeys(ctx); err != nil {
		return fmt.Errorf("error checking %sURL: fetching keys: %w", m.sourceName(), err)
	}
	if len(f.keys) == 0 { // not an error, since a new issuer may be about to publish its first key
		v.log.Warn("the key set of an auth method has no usable signing key, so logins will fail", "method", m.name)
	}
	close(f.done)
	m.used, m.good, m.last = time.Now(), f, f
	v.mu.Lock()
	defer v.mu.Unlock()
	v.methods[keyOf(stored)] = m
	return nil
}

// Refresh starts the fetches that are due for the given methods, and forgets those that have not been given or
// used for a while. The caller must call it every few seconds, with all methods.
func (v *Verifier) Refresh(all []api.ACLAuthMethod) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, stored := range all {
		m, err := v.use(stored) // logins report the error
		if err == nil && m.source != nil && (m.last == nil || time.Since(m.last.started) >= refreshInterval) {
			v.startFetch(m)
		}
	}
	maps.DeleteFunc(v.methods, func(_ methodKey, m *method) bool { return time.Since(m.used) > refreshInterval })
}

// use returns the state of a method, which it creates if necessary. The caller must hold v.mu.
func (v *Verifier) use(stored api.ACLAuthMethod) (m *method, err error) {
	key := keyOf(stored)
	if m = v.methods[key]; m == nil {
		if m, err = newMethod(stored); err != nil {
			return nil, err
		}
		v.methods[key] = m
	}
	m.used = time.Now()
	return m, nil
}

// startFetch makes m.last a new fetch, unless it is still running. The caller must hold v.mu.
func (v *Verifier) startFetch(m *method) {
	previous := m.last
	if previous != nil && previous.running() {
		return
	}
	f := &fetch{started: time.Now(), done: make(chan struct{})}
	m.last = f
	if f.err = v.ctx.Err(); f.err != nil {
		close(f.done)
		return
	}
	v.wg.Go(func() {
		f.keys, f.err = m.fetchKeys(v.ctx)
		switch wasFailing := previous != nil && previous.err != nil; {
		case f.err != nil && !wasFailing && v.ctx.Err() == nil:
			v.log.Warn("could not fetch the keys of an auth method, retrying", "method", m.name, "error", f.err)
		case f.err == nil && wasFailing:
			v.log.Info("fetched the keys of an auth method again", "method", m.name)
		}
		v.mu.Lock()
		defer v.mu.Unlock()
		if f.err == nil {
			m.good = f
		}
		close(f.done)
	})
}

// Verify checks a JWT for an auth method, and returns its mapped claims.
func (v *Verifier) Verify(ctx context.Context, stored api.ACLAuthMethod, token string) (binding.Claims, error) {
	v.mu.Lock()
	m, err := v.use(stored)
	v.mu.Unlock()
	if err != nil {
		return binding.Claims{}, fmt.Errorf("the auth method %q cannot be used: %w", stored.Name, err)
	}
	signed, err := jose.ParseSignedCompact(compact(token), m.algorithms)
	if unexpected, ok := errors.AsType[*jose.ErrUnexpectedSignatureAlgorithm](err); ok {
		return binding.Claims{}, fmt.Errorf("error verifying token: %w: its algorithm %.8q is not one of %s",
			errSignature, unexpected.Got, m.algorithms)
	}
	if err != nil { // it may quote the JWT
		return binding.Claims{}, errors.New("error parsing token: BearerToken is not a signed JWT")
	}
	payload, err := v.verifySignature(ctx, m, signed)
	if err != nil {
		return binding.Claims{}, fmt.Errorf("error verifying token: %w", err)
	}
	return m.claims(payload, time.Now())
}

// compact returns a JWT without what shells, editors and encoders add: white space, a byte order mark and padding.
func compact(token string) string {
	parts := strings.Split(strings.Join(strings.Fields(strings.TrimPrefix(token, "\ufeff")), ""), ".")
	for i, part := range parts {
		parts[i] = strings.TrimRight(part, "=")
	}
	return strings.Join(parts, ".")
}

// verifySignature returns the payload of a JWT. If no cached key has signed it, it fetches the keys again.
func (v *Verifier) verifySignature(ctx context.Context, m *method, signed *jose.JSONWebSignature) ([]byte, error) {
	if m.source == nil {
		return verifyWith(m.staticKeys, signed)
	}
	v.mu.Lock()
	tried, earlier := m.good, m.last
	v.mu.Unlock()
	if tried != nil && time.Since(tried.started) < maxKeyAge {
		if payload, err := verifyWith(tried.keys, signed); err == nil {
			return payload, nil
		}
	}
	// A running fetch may bring the key. If not, it may have begun before the key was published.
	if earlier != nil && earlier.running() {
		if payload, err := earlier.verify(ctx, signed); !errors.Is(err, errSignature) {
			return payload, err
		}
		tried = earlier
	}
	if f := v.demandFetch(m); f != tried {
		return f.verify(ctx, signed)
	}
	return nil, errSignature
}

// demandFetch starts a fetch for a login, unless one is running or the rate limit forbids it. It returns m.last.
func (v *Verifier) demandFetch(m *method) *fetch {
	v.mu.Lock()
	defer v.mu.Unlock()
	if m.last == nil || !m.last.running() && m.demand.Allow() {
		v.startFetch(m)
	}
	return m.last
}

// verify waits for the fetch, and then is like verifyWith for its keys.
func (f *fetch) verify(ctx context.Context, signed *jose.JSONWebSignature) ([]byte, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-f.done:
	}
	if f.err != nil {
		return nil, fmt.Errorf("fetching keys: %w", f.err)
	}
	return verifyWith(f.keys, signed)
}

// verifyWith returns the payload of a JWT if one of the keys has signed it, and otherwise errSignature. Key IDs
// must match if both sides have one, and so must algorithms.
func verifyWith(keys []jose.JSONWebKey, signed *jose.JSONWebSignature) ([]byte, error) {
	header := signed.Signatures[0].Header
	for _, key := range keys {
		if header.KeyID != "" && key.KeyID != "" && header.KeyID != key.KeyID ||
			key.Algorithm != "" && key.Algorithm != header.Algorithm {
			continue
		}
		if payload, err := signed.Verify(key.Key); err == nil {
			return payload, nil
		}
	}
	return nil, errSignature
}
