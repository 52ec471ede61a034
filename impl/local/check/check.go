// Package check runs health checks of a node and its services (Consul documentation: Define Health
// Checks).
//
// There are three kinds of checks:
//
//   - A probe tests its target at an interval: http.go, socket.go (TCP, UDP, HTTP/2
//     ping), grpc.go, script.go, container.go. After the first result, the status changes only
//     after a configured number of consecutive successes or failures: thresholds.go.
//   - A TTL check receives its status from a client, and turns critical if no update
//     arrives in time: ttl.go.
//   - An alias mirrors the checks of another service or node: alias.go.
//
// Results go to a Sink, without the credentials in a URL: redact.go.
package check

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// Sink receives the results of checks, which may be unchanged. Each check makes one call at a
// time. The Sink must call neither Stop nor Touch of that check.
type Sink interface {
	// UpdateCheck takes a status (api.HealthPassing, HealthWarning or HealthCritical) and a human-readable output.
	UpdateCheck(id, status, output string)
}

// TLSSource supplies TLS settings that may change while checks run.
type TLSSource interface {
	// CheckTLS returns the base configuration for one run of a check.
	CheckTLS() *tls.Config
}

// Config holds the settings and dependencies of checks.
type Config struct {
	Node    string  // this agent's node
	Local   Local   // read by local aliases: those without an AliasNode
	Catalog Catalog // read by aliases with an AliasNode
	Sink    Sink
	// TLS is the base configuration of checks over TLS (root CAs, this agent's certificate); nil: the system's
	// root CAs.
	TLS       *tls.Config
	TLSSource TLSSource // if set, it replaces TLS
	Scripts   bool      // script checks may run
	// OutputMaxSize limits the bytes kept of an HTTP response body, or of the output of a script, a TTL update or
	// an aliased check; default: 4096.
	OutputMaxSize int
	Logger        *slog.Logger
	// PrivateOutput keeps local aliases from repeating the output of the checks that they mirror:
	// with ACLs, the owner of an alias may have no right to read it.
	PrivateOutput bool
}

const (
	defaultTimeout       = 10 * time.Second
	defaultScriptTimeout = 30 * time.Second
	defaultOutputMaxSize = 4096
	// minInterval limits the load that checks cause.
	minInterval = time.Second
	// maxHurriedDelay is the longest wait for a first run after Check.Hurry.
	maxHurriedDelay = 10 * time.Second
	// warnInterval is the minimum time between warnings about a probe whose status does not change.
	warnInterval    = time.Minute
	maxLoggedOutput = 200 // bytes of output in such a warning
)

// Check is a running check.
type Check struct {
	id    string
	ttl   *ttl // nil for other kinds
	hurry chan struct{}
	stop  context.CancelFunc
	wait  sync.WaitGroup
}

// result is the status and output of a check.
type result struct{ status, output string }

// probe tests a target once. It returns soon after the context is done. If that is because the check was
// stopped, the result is discarded.
type probe func(context.Context) result

// Validate returns an error of kind fault.Invalid for an invalid definition. Most messages are
// Consul's.
func (c Config) Validate(d api.CheckDefinition) error {
	probes := isProbe(d)
	alias := isAlias(d)
	switch {
	case d.Interval > 0 && d.TTL > 0:
		return fault.New(fault.Invalid, "Interval and TTL cannot both be specified")
	case probes && d.Interval <= 0:
		return fault.New(fault.Invalid, "Interval must be > 0 for Script, HTTP, H2PING, TCP, UDP or OSService checks")
	case probes && alias:
		return fault.New(fault.Invalid, "Interval cannot be set for Alias checks")
	case alias && d.TTL > 0:
		return fault.New(fault.Invalid, "TTL must be not be set for Alias checks")
	case !probes && !alias && d.TTL <= 0:
		return fault.New(fault.Invalid, "TTL must be > 0 for TTL checks")
	case d.OutputMaxSize < 0:
		return fault.New(fault.Invalid, "MaxOutputMaxSize must be positive")
	case d.FailuresBeforeWarning > d.FailuresBeforeCritical:
		return fault.New(fault.Invalid, "FailuresBeforeWarning can't be higher than FailuresBeforeCritical")
	case d.OSService != "":
		return fault.New(fault.Invalid, "OSService checks are not supported")
	case len(d.ScriptArgs) > 0 && !c.Scripts:
		return fault.New(fault.Invalid,
			"Scripts are disabled on this agent; to enable, configure 'enable_script_checks' or "+
				"'enable_local_script_checks' to true")
	}
	return nil
}

func isProbe(d api.CheckDefinition) bool {
	return len(d.ScriptArgs) > 0 || d.HTTP != "" || d.TCP != "" || d.UDP != "" || d.GRPC != "" ||
		d.H2PING != "" || d.OSService != ""
}

func isAlias(d api.CheckDefinition) bool { return d.AliasNode != "" || d.AliasService != "" }

// Start runs a check until it is stopped. A probe first runs after a random fraction of its interval,
// which spreads out checks that were registered together. The errors are those of Validate.
func (c Config) Start(d api.CheckDefinition) (*Check, error) {
	if err := c.Validate(d); err != nil {
		return nil, err
	}
	c.Logger = c.Logger.With("check", d.CheckID)
	ctx, cancel := context.WithCancel(context.Background())
	k := &Check{id: d.CheckID, hurry: make(chan struct{}, 1), stop: cancel}
	run := func(ctx context.Context) { c.runPeriodically(ctx, d, k.hurry) }
	switch {
	case d.TTL > 0:
		k.ttl = c.newTTL(d)
		run = k.ttl.run
	case isAlias(d):
		run = c.newAlias(d).run
	}
	k.wait.Go(func() { run(ctx) })
	return k, nil
}

// Stop cancels the check and waits for it to finish. The Sink gets no results afterwards.
func (k *Check) Stop() {
	k.stop()
	k.wait.Wait()
}

// Hurry makes a probe that has not run yet do so within 10 s. It has no effect on other checks.
func (k *Check) Hurry() {
	select {
	case k.hurry <- struct{}{}:
	default:
	}
}

// Renew gives a TTL check a whole TTL from now, and reports no result. It has no effect on other checks.
func (k *Check) Renew() {
	if k.ttl != nil {
		k.ttl.renew()
	}
}

// Touch sets the status of a TTL check for one TTL from now, and returns the output, truncated if it
// is too long. It returns an error if the check is of another kind or has been stopped, or if the
// status is unknown.
func (k *Check) Touch(status, output string) (kept string, err error) {
	if k.ttl == nil {
		return "", fault.New(fault.Internal, "CheckID %q does not have associated TTL", k.id)
	}
	return k.ttl.touch(status, output)
}

// runPeriodically runs a probe until the context ends. The interval lies between the end of one run and the
// start of the next.
func (c Config) runPeriodically(ctx context.Context, d api.CheckDefinition, hurry <-chan struct{}) {
	interval := d.Interval
	if interval < minInterval {
		c.Logger.Warn("check has interval below minimum", "interval", interval, "minimum_interval", minInterval)
		interval = minInterval
	}
	run := c.probe(d)
	counts := newThresholds(d)
	var loggedAt time.Time // when the status was last logged
	lastStatus := ""
	pause := interval // after the next run
	firstRun := time.Now().Add(rand.N(interval))
	next := time.NewTimer(time.Until(firstRun))
	defer next.Stop()
	for {
		select {
		case <-next.C:
		case <-hurry:
			if time.Until(firstRun) > maxHurriedDelay {
				firstRun = time.Now().Add(rand.N(maxHurriedDelay))
				next.Reset(time.Until(firstRun))
				pause = max(rand.N(interval), minInterval) // or else checks that were hurried together would stay together
			}
			continue
		case <-ctx.Done():
			return
		}
		res := run(ctx)
		if ctx.Err() != nil {
			return
		}
		if status := counts.add(res.status); status != "" {
			if status != api.HealthPassing && (status != lastStatus || time.Since(loggedAt) >= warnInterval) {
				c.Logger.Warn("Check is now "+status, "output", truncate(res.output, maxLoggedOutput))
				loggedAt = time.Now()
			}
			lastStatus = status
			c.report(d.CheckID, result{status, res.output})
		} else {
			c.Logger.Debug("check result below its threshold", "status", res.status, "output", res.output)
		}
		next.Reset(pause)
		pause = interval
	}
}

func (c Config) report(id string, res result) {
	c.Logger.Debug("check result", "status", res.status, "output", res.output)
	c.Sink.UpdateCheck(id, res.status, res.output)
}

// probe returns the probe of a definition. If a definition names several, the first in Consul's
// order is used.
func (c Config) probe(d api.CheckDefinition) probe {
	timeout := defaultTimeout
	scriptTimeout := defaultScriptTimeout
	if d.Timeout > 0 {
		timeout, scriptTimeout = d.Timeout, d.Timeout
	}
	switch {
	case d.HTTP != "":
		return withTimeout(timeout, c.http(d))
	case d.TCP != "":
		return withTimeout(timeout, c.tcp(d))
	case d.UDP != "":
		return withTimeout(timeout, c.udp(d))
	case d.GRPC != "":
		return withTimeout(timeout, c.grpc(d))
	case len(d.ScriptArgs) > 0:
		if container, ok := containerOf(d.ScriptArgs); ok {
			d.ScriptArgs = withoutMark(d.ScriptArgs, container)
			return inContainer(container, withTimeout(scriptTimeout, c.script(d, scriptTimeout)))
		}
		return withTimeout(scriptTimeout, c.script(d, scriptTimeout))
	default:
		return withTimeout(timeout, c.h2ping(d))
	}
}

func withTimeout(timeout time.Duration, p probe) probe {
	return func(ctx context.Context) result {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return p(ctx)
	}
}

// outputMaxSize returns the maximum number of bytes that a check keeps of an HTTP response body, or of the output of
// a script, a TTL update or an aliased check: the definition's limit, at most the agent's.
func (c Config) outputMaxSize(d api.CheckDefinition) int {
	limit := c.OutputMaxSize
	if limit <= 0 {
		limit = defaultOutputMaxSize
	}
	if d.OutputMaxSize > 0 {
		limit = min(limit, d.OutputMaxSize)
	}
	return limit
}

// truncate returns output if it has at most limit bytes, and otherwise its first limit bytes followed by a note.
func truncate(output string, limit int) string {
	if len(output) <= limit {
		return output
	}
	return fmt.Sprintf("%s ... (captured %d of %d bytes)", output[:limit], limit, len(output))
}

// tlsFor returns the TLS configuration for one run of a check against a host.
func (c Config) tlsFor(d api.CheckDefinition, host string) *tls.Config {
	t := c.TLS
	if c.TLSSource != nil {
		t = c.TLSSource.CheckTLS()
	}
	t = t.Clone()
	if t == nil {
		t = &tls.Config{}
	}
	switch {
	case d.TLSServerName != "":
		t.ServerName = d.TLSServerName
	case t.ServerName == "":
		t.ServerName = host
	}
	t.InsecureSkipVerify = d.TLSSkipVerify
	return t
}
