package agent

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"tribune/impl/client"
	"tribune/impl/config"
	"tribune/impl/local"
	"tribune/impl/local/check"
	"tribune/impl/pki/tlsconfig"
)

// Validate checks a configuration's settings, TLS files, watches, services and checks without starting an agent.
func Validate(c *config.Config) error {
	_, watchErr := parseWatches(c)
	p := prober{Config: check.Config{Scripts: c.Probing.Scripts || c.Probing.LocalScripts}}
	return errors.Join(c.Validate(), validateTLS(c), watchErr, local.Validate(p, definitions(c)))
}

// Reload reloads the configuration and applies the settings that can change at run time: services
// and checks, the node's metadata, watches, DNS, limits of connections and requests, raft's snapshot
// settings, the agent's tokens, TLS, discard_check_output, and the log level. The log lists changed
// settings that need a restart. An invalid configuration changes nothing. Errors are logged as well as returned.
// If the error is a certificate that is not valid yet, the agent repeats the reload once it is.
func (a *Agent) Reload() error {
	a.reloader.mu.Lock()
	defer a.reloader.mu.Unlock()
	err := a.reloader.reload()
	a.reloader.retryLater(err)
	if err != nil {
		err = fmt.Errorf("reload the configuration: %w", err)
		a.log.Error("configuration reload failed", "error", err)
	}
	return err
}

// reloader holds the last applied configuration and the initial one. The latter still
// applies to settings that cannot change at run time.
type reloader struct {
	agent           *Agent
	mu              sync.Mutex // held while the configuration is reloaded
	config, initial *config.Config
	unverified      *unverifiedError // the result of the last reload, if it is such an error
	retry           chan struct{}    // wakes retryUnverified
}

// reload loads the configuration again and applies it. The caller holds mu.
func (r *reloader) reload() error {
	a := r.agent
	c, err := r.config.Reload()
	if err != nil {
		return err
	}
	if err := Validate(c); err != nil {
		return err
	}
	expanded := *c // a copy, as in New: the loaded configuration keeps its templates
	if err := expanded.Expand(); err != nil {
		return err
	}
	if err := r.checkScriptsAllowed(c); err != nil {
		return err
	}
	// An agent that started with watches but no HTTP address has warned about them, and can still reload.
	if a.handlers.watches == nil && len(c.Watches) > 0 && len(r.initial.Watches) == 0 {
		return errors.New("watches require the HTTP API, but the agent was started without it")
	}
	if a.dns != nil {
		if err := a.dns.Check(expanded.DNS); err != nil {
			return err
		}
	}
	certificates, err := a.prepareTLS(c)
	if err != nil {
		return err
	}
	if err := a.local.Reload(definitions(c)); err != nil {
		return err
	}
	if s := a.Server(); s != nil {
		if err := s.SetCompaction(compaction(c)); err != nil {
			return fmt.Errorf("raft_snapshot_interval: %w", err)
		}
		s.Quota().Set(requestLimits(c))
	}
	a.configureTokens(c.ACL.Tokens)
	if c.ACL.Tokens != r.config.ACL.Tokens {
		a.local.Sync()
	}
	a.local.SetNodeMeta(nodeMeta(c))
	a.local.SetDiscardOutput(c.Probing.DiscardOutput)
	if a.dns != nil {
		if err := a.dns.Apply(expanded.DNS); err != nil {
			return err
		}
	}
	watches, err := parseWatches(c)
	if err != nil {
		return err
	}
	if a.handlers.watches != nil {
		a.handlers.watches.Set(watches)
	}
	a.applyTLS(certificates)
	a.web.limit.Set(connLimitSettings(c))
	if clientAgent, ok := a.backend.(*client.Client); ok {
		clientAgent.Limit(rpcLimits(c))
	}
	level, _ := config.ParseLevel(c.LogLevel) // validated
	a.hub.SetLevel(level)
	for _, w := range expanded.Warnings {
		a.log.Warn(w)
	}
	for _, key := range r.initial.NeedsRestart(c) {
		a.log.Warn("a changed setting needs a restart to take effect", "setting", key)
	}
	a.log.Info("the configuration was reloaded", "services", len(c.Services), "checks", len(c.Checks))
	r.config = c
	return nil
}

// checkScriptsAllowed returns an error if a configuration enables and defines script checks, but the agent was started
// with them disabled. Enabling them requires a restart.
func (r *reloader) checkScriptsAllowed(c *config.Config) error {
	running := r.agent.config.Probing
	if running.Scripts || running.LocalScripts || !c.Probing.Scripts && !c.Probing.LocalScripts {
		return nil
	}
	all := slices.Clone(c.Checks)
	for _, s := range c.Services {
		all = append(all, s.Checks...)
	}
	for _, d := range all {
		if len(d.ScriptArgs) > 0 {
			return fmt.Errorf("check %q is a script: enable_script_checks and enable_local_script_checks take effect "+
				"when the agent starts; restart it", cmp.Or(d.CheckID, d.Name))
		}
	}
	return nil
}

// configPollInterval is the time between polls of the configuration files.
const configPollInterval = 2 * time.Second

// reloadOnChange reloads the configuration when its files have changed. It waits until two consecutive polls find
// the same content, to avoid reading a half-written file. It does not retry the content that it last rejected.
func (r *reloader) reloadOnChange() {
	digests := func() (loaded, current string) {
		r.mu.Lock()
		defer r.mu.Unlock()
		loaded, current, err := r.config.Files()
		if err != nil {
			return loaded, err.Error()
		}
		loadedTLS, currentTLS := r.agent.tls.Bundle().FileDigests()
		return loaded + loadedTLS, current + currentTLS
	}
	var previous, rejected string
	for {
		select {
		case <-r.agent.ctx.Done():
			return
		case <-time.After(configPollInterval):
		}
		loaded, current := digests()
		if current != loaded && current == previous && current != rejected {
			r.agent.log.Info("configuration files changed")
			if r.agent.Reload() != nil {
				rejected = current
			}
		}
		previous = current
	}
}

// retryLater records the result of a reload for retryUnverified. The caller holds mu.
func (r *reloader) retryLater(err error) {
	if r.unverified, _ = errors.AsType[*unverifiedError](err); r.unverified != nil {
		select {
		case r.retry <- struct{}{}:
		default:
		}
	}
}

// retryUnverified repeats a refused reload once its certificates pass verification, as happens soon if their issuer's
// clock is ahead. It polls because this machine's clock may be set in the meantime.
func (r *reloader) retryUnverified() {
	var poll <-chan time.Time
	for {
		select {
		case <-r.agent.ctx.Done():
			return
		case <-r.retry:
		case <-poll:
		}
		poll = nil
		switch bundle := r.awaitedBundle(); {
		case bundle == nil:
		case bundle.Check(time.Now()) != nil:
			poll = time.After(configPollInterval)
		default:
			r.agent.log.Info("the certificates of the last reload have become valid")
			_ = r.agent.Reload() // it logs its error
		}
	}
}

// awaitedBundle returns the certificates that the last reload refused, or nil. It also returns nil unless all files
// are known to be unchanged since: nobody has asked to load later changes.
func (r *reloader) awaitedBundle() *tlsconfig.Bundle {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.unverified == nil {
		return nil
	}
	loaded, current, err := r.unverified.config.Files()
	loadedTLS, currentTLS := r.unverified.bundle.FileDigests()
	if err != nil || loaded == "" || current != loaded || currentTLS != loadedTLS {
		return nil
	}
	return r.unverified.bundle
}
