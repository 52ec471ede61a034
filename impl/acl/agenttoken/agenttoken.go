// Package agenttoken holds the tokens that an agent uses itself. They come from the configuration
// or from the API, and those from the API take precedence.
package agenttoken

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"tribune/impl/base/system"
	"tribune/internal/text"
)

// Kind is the purpose of a token. Its value is the token's name in the API and in the token file.
type Kind string

// The kinds.
const (
	Default          Kind = "default"
	Agent            Kind = "agent"
	Recovery         Kind = "agent_recovery"
	Replication      Kind = "replication"
	DNS              Kind = "dns"
	FileRegistration Kind = "config_file_service_registration"
)

// ParseKind returns the kind with a current or former name.
func ParseKind(name string) (Kind, bool) {
	switch k := Kind(name); k {
	case Default, Agent, Recovery, Replication, DNS, FileRegistration:
		return k, true
	case "acl_token":
		return Default, true
	case "acl_agent_token":
		return Agent, true
	case "agent_master", "acl_agent_master_token":
		return Recovery, true
	case "acl_replication_token":
		return Replication, true
	case "dns_token":
		return DNS, true
	}
	return "", false
}

// Secrets are tokens by kind.
type Secrets map[Kind]string

// Store holds an agent's tokens. It is safe for concurrent use, and reads never wait for the disk.
type Store struct {
	file      string
	effective atomic.Pointer[Secrets]

	mu         sync.Mutex // serializes changes
	configured Secrets
	overrides  Secrets // from the API; "" hides a configured token until the next Configure
}

// Open returns a store that keeps the tokens from the API in a file, or in memory if file is "".
func Open(file string) (*Store, error) {
	s := &Store{file: file, overrides: Secrets{}}
	if file != "" {
		if err := s.load(); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("read the agent's tokens from %s: %w", file, err)
		}
	}
	s.publish()
	return s, nil
}

func (s *Store) load() error {
	data, err := text.ReadFile(s.file)
	if err != nil {
		return err
	}
	var saved map[string]string
	if err := json.Unmarshal(data, &saved); err != nil {
		return err
	}
	for name, secret := range saved {
		if k, ok := ParseKind(name); ok {
			s.overrides[k] = cmp.Or(saved[string(k)], secret) // the current name wins
		}
	}
	return nil
}

// Get returns the token for a purpose, or "". The default token is the fallback for all but the recovery
// and replication tokens.
func (s *Store) Get(k Kind) string {
	secrets := *s.effective.Load()
	if k == Recovery || k == Replication {
		return secrets[k]
	}
	return cmp.Or(secrets[k], secrets[Default])
}

// Source returns a function that calls Get.
func (s *Store) Source(k Kind) func() string { return func() string { return s.Get(k) } }

// Configure replaces the configured tokens. It returns the kinds whose configured token has no effect
// because a different one was set through the API.
func (s *Store) Configure(configured Secrets) (overridden []Kind) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.configured = configured
	maps.DeleteFunc(s.overrides, isEmpty)
	s.publish()
	for k, secret := range s.overrides {
		if configured[k] != "" && configured[k] != secret {
			overridden = append(overridden, k)
		}
	}
	slices.Sort(overridden)
	return overridden
}

// Set overrides a token. An empty secret removes the override, and hides the configured token until the next
// Configure. After an error the tokens in effect are unchanged.
func (s *Store) Set(k Kind, secret string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != "" {
		saved := maps.Clone(s.overrides)
		saved[k] = secret
		maps.DeleteFunc(saved, isEmpty)
		data, _ := json.Marshal(saved) // strings always encode
		if err := system.ReplaceFile(s.file, data); err != nil {
			return fmt.Errorf("save the agent's tokens: %w", err)
		}
	}
	s.overrides[k] = secret
	s.publish()
	return nil
}

func isEmpty(_ Kind, secret string) bool { return secret == "" }

func (s *Store) publish() {
	merged := Secrets{}
	maps.Copy(merged, s.configured)
	maps.Copy(merged, s.overrides)
	s.effective.Store(&merged)
}
