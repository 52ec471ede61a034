// Package keyring holds the keys that encrypt gossip, and defines the requests that change them.
//
// A keyring file has Consul's format: a JSON list of base64 keys. The first key encrypts, and all
// of them decrypt. Errors never contain a key.
package keyring

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/hashicorp/memberlist"

	"tribune/impl/base/fault"
	"tribune/impl/base/system"
	"tribune/internal/text"
)

// MaxKeys limits the installation of keys, so that a response that lists them fits into one datagram. A keyring
// file may hold more.
const MaxKeys = 16

// unconfirmedSuffix marks the file of a key that no other member is known to share. The configured key
// overrides such a file, so a mistyped key can be corrected (hashicorp/consul#719).
const unconfirmedSuffix = ".unconfirmed"

// NewKey returns a random AES-256 key in base64.
func NewKey() string {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	return base64.StdEncoding.EncodeToString(key)
}

// ParseKey decodes a base64 key of 16, 24 or 32 bytes.
func ParseKey(encoded string) ([]byte, error) {
	key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(encoded))
	if err != nil {
		return nil, err
	}
	return key, memberlist.ValidateKey(key)
}

// Keyring is a memberlist keyring that saves changes to its file, if it has one, before they take effect. Its methods
// must not be called concurrently; memberlist may read the keys at any time.
type Keyring struct {
	ring      *memberlist.Keyring
	file      string // empty: the keys are only in memory
	confirmed bool   // the file exists, without unconfirmedSuffix
}

// Open returns the keyring in file. If the file does not exist, the keyring starts with the initial
// keys or, if there are none, with the unconfirmed keys that an earlier Open saved. Open returns nil if
// there is no key at all. An empty file name keeps the keys in memory.
func Open(file string, initial [][]byte) (*Keyring, error) {
	k := &Keyring{file: file}
	keys, err := k.load(initial)
	if err != nil || len(keys) == 0 {
		return nil, err
	}
	if k.ring, err = memberlist.NewKeyring(keys, keys[0]); err != nil {
		return nil, err
	}
	return k, nil
}

func (k *Keyring) load(initial [][]byte) ([][]byte, error) {
	if k.file == "" {
		return initial, nil
	}
	keys, err := ReadFile(k.file)
	if err != nil || keys != nil {
		k.confirmed = true
		return keys, err
	}
	if len(initial) == 0 {
		return ReadFile(k.file + unconfirmedSuffix)
	}
	// As with Consul, the key needs to be given at the first start only. An agent with a full disk
	// must start nevertheless; Confirm writes the key again and reports a failure.
	_ = writeFile(k.file+unconfirmedSuffix, initial)
	return initial, nil
}

// ReadFile returns the keys in a keyring file, or nil if it does not exist.
func ReadFile(file string) ([][]byte, error) {
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	keys, err := parse(data)
	if err != nil {
		return nil, fmt.Errorf("keyring file %s: %w; copy the file from another agent, "+
			"or remove it and set encrypt to the current key", file, err)
	}
	return keys, nil
}

func parse(data []byte) ([][]byte, error) {
	data, err := text.Decode(data)
	if err != nil {
		return nil, err
	}
	var encoded []string
	if err := json.Unmarshal(data, &encoded); err != nil {
		return nil, err
	}
	if len(encoded) == 0 {
		return nil, errors.New("it has 0 keys")
	}
	keys := make([][]byte, len(encoded))
	for i, e := range encoded {
		if keys[i], err = ParseKey(e); err != nil {
			return nil, fmt.Errorf("key %d: %w", i+1, err)
		}
	}
	return keys, nil
}

func writeFile(file string, keys [][]byte) error {
	data, err := json.Marshal(keys) // byte slices become base64
	if err != nil {
		return err
	}
	return system.SaveFile(file, data)
}

// Memberlist returns the keyring for memberlist's configuration.
func (k *Keyring) Memberlist() *memberlist.Keyring { return k.ring }

// Keys returns the keys, the primary key first.
func (k *Keyring) Keys() [][]byte { return slices.Clone(k.ring.GetKeys()) }

// Has reports whether a key is installed.
func (k *Keyring) Has(key []byte) bool { return k.index(key) >= 0 }

func (k *Keyring) index(key []byte) int {
	return slices.IndexFunc(k.ring.GetKeys(), func(other []byte) bool { return bytes.Equal(key, other) })
}

// Confirm records that another member shares a key. From now on Open ignores its initial keys.
func (k *Keyring) Confirm() error {
	if k.confirmed {
		return nil
	}
	return k.save(k.Keys())
}

func (k *Keyring) save(keys [][]byte) error {
	if k.file == "" {
		return nil
	}
	if err := writeFile(k.file, keys); err != nil {
		return err
	}
	k.confirmed = true
	_ = os.Remove(k.file + unconfirmedSuffix) // ignored by Open if it remains
	return nil
}

// Check returns the error with which Apply would reject an operation, or nil.
func (k *Keyring) Check(op Op, key []byte) error {
	if op == List {
		return nil
	}
	switch i := k.index(key); {
	case op != Install && op != Use && op != Remove:
		return fault.New(fault.Invalid, "Unknown keyring operation %q", op)
	case op == Install && i < 0 && len(k.ring.GetKeys()) >= MaxKeys:
		return fault.New(fault.Invalid, "The keyring is full (%d keys or more): remove old keys first", MaxKeys)
	case op == Use && i < 0:
		return fault.New(fault.Invalid, "Requested key is not in the keyring")
	case op == Remove && i == 0:
		return fault.New(fault.Invalid, "Removing the primary key is not allowed")
	}
	return memberlist.ValidateKey(key)
}

// Apply performs an operation. All operations are idempotent.
func (k *Keyring) Apply(op Op, key []byte) error {
	if err := k.Check(op, key); err != nil {
		return err
	}
	keys := k.Keys()
	var commit func(key []byte) error
	switch i := k.index(key); {
	case op == Install && i < 0:
		keys, commit = append(keys, key), k.ring.AddKey
	case op == Use && i > 0:
		keys, commit = slices.Insert(slices.Delete(keys, i, i+1), 0, key), k.ring.UseKey
	case op == Remove && i > 0:
		keys, commit = slices.Delete(keys, i, i+1), k.ring.RemoveKey
	default:
		return nil
	}
	if err := k.save(keys); err != nil {
		return err
	}
	return commit(key)
}
