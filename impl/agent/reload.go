package agent

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"tribune/impl/check"
	"tribune/impl/client"
	"tribune/impl/config"
	"tribune/impl/local"
)

// Validate returns all errors in a configuration that can be found without an agent.
func Validate(c *config.Config) error {
	_, watches := parseWatches(c)
	p := prober{Config: check.Config{Scripts: c.Probing.Scripts || c.Probing.LocalScripts}}
	return errors.Join(c.Validate(), validateTLS(c), watches, local.Validate(p, definitions(c)))
}

// Reload reloads the configuration and applies the settings that can change at run time: services
// and checks, the node's metadata, watches, DNS, limits of connections and requests, the times of a
// server's snapshots, TLS, and the log level. The log lists changed settings that need a restart. An
// error means that nothing has changed; it is also logged.
func (a *Agent) Reload() error {
	a.loaded.mu.Lock()
	defer a.loaded.mu.Unlock()
	err := a.loaded.reload()
	if err != nil {
		err = fmt.Errorf("reload the configuration: %w", err)
		a.log.Error("the configuration stays as it was", "error", err)
	}
	return err
}

// loaded holds the last loaded configuration, and the configuration of the start. The latter
// applies to settings that cannot change at run time.
type loaded struct {
	agent         *Agent
	mu            sync.Mutex // held while the configuration is reloaded
	config, first *config.Config
}

// reload loads the configuration again and applies it. The caller holds mu.
func (l *loaded) reload() error {
	a := l.agent
	c, err := l.config.Again()
	if err != nil {
		return err
	}
	if err := Validate(c); err != nil {
		return err
	}
	own := *c // a copy, as in New: the loaded configuration keeps its templates
	if err := own.Expand(); err != nil {
		return err
	}
	if err := l.scriptsWait(c); err != nil {
		return err
	}
	if a.reactions.watches == nil && len(c.Watches) > 0 {
		return errors.New("watches: the agent follows them through its HTTP API, and this one was started without: " +
			"ports.http was -1")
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
	if c.ACL.Tokens != l.config.ACL.Tokens {
		a.local.Sync()
	}
	a.local.SetNodeMeta(nodeMeta(c))
	a.local.SetDiscardOutput(c.Probing.DiscardOutput)
	if a.dns != nil {
		if err := a.dns.Apply(own.DNS); err != nil {
			return err
		}
	}
	watches, err := parseWatches(c)
	if err != nil {
		return err
	}
	if a.reactions.watches != nil {
		a.reactions.watches.Set(watches)
	}
	a.applyTLS(certificates)
	a.web.limit.Set(connections(c))
	if k, ok := a.backend.(*client.Client); ok {
		k.Limit(rpcLimits(c))
	}
	level, _ := config.ParseLevel(c.LogLevel) // validated
	a.hub.SetLevel(level)
	for _, w := range own.Warnings {
		a.log.Warn(w)
	}
	for _, key := range l.first.Fixed(c) {
		a.log.Warn("a setting changed that waits for the next start of the agent", "setting", key)
	}
	a.log.Info("the configuration was reloaded", "services", len(c.Services), "checks", len(c.Checks))
	l.config = c
	return nil
}

// scriptsWait returns an error if a configuration has scripts but the agent was started without
// permission for them: that permission cannot change at run time.
func (l *loaded) scriptsWait(c *config.Config) error {
	now := l.agent.config.Probing
	if now.Scripts || now.LocalScripts || !c.Probing.Scripts && !c.Probing.LocalScripts {
		return nil
	}
	all := slices.Clone(c.Checks)
	for _, s := range c.Services {
		all = append(all, s.Checks...)
	}
	for _, d := range all {
		if len(d.ScriptArgs) > 0 {
			return fmt.Errorf("check %q is a script: enable_script_checks and enable_local_script_checks take effect "+
				"when the agent starts, and this one was started without", cmp.Or(d.CheckID, d.Name))
		}
	}
	return nil
}

// configPollInterval is the time between checks of the configuration files.
const configPollInterval = 2 * time.Second

// followFiles reloads the configuration when its files have changed. It waits until two checks find
// the same content, so that it reads no half-written file. Each error is logged once.
func (l *loaded) followFiles() {
	contents := func() (loaded, now string) {
		l.mu.Lock()
		defer l.mu.Unlock()
		loaded, now, err := l.config.Files()
		if err != nil {
			return loaded, err.Error()
		}
		loadedTLS, nowTLS := l.agent.tls.Bundle().Files()
		return loaded + loadedTLS, now + nowTLS
	}
	before := ""
	refused := ""
	for {
		select {
		case <-l.agent.ctx.Done():
			return
		case <-time.After(configPollInterval):
		}
		loaded, now := contents()
		if now != loaded && now == before && now != refused {
			l.agent.log.Info("files of the configuration have changed")
			if l.agent.Reload() != nil {
				refused = now
			}
		}
		before = now
	}
}
