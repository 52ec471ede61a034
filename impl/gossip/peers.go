package gossip

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"

	"tribune/impl/base/system"
)

// peers persists the addresses of the other members as a JSON list. When the agent leaves, the list moves
// to a file with leftSuffix, which is loaded only with Settings.Rejoin. The type is not safe for concurrent use.
type peers struct {
	file         string // "": no file
	content      []byte // nil if the file does not exist, or is unreadable or corrupt
	startedEmpty bool   // the file held an empty list: this agent had left, or no peer remained
}

func (p *peers) save(addresses []string) error {
	if p.file == "" || p.content == nil && len(addresses) == 0 {
		return nil
	}
	b, err := json.Marshal(addresses)
	if err != nil || bytes.Equal(b, p.content) {
		return err
	}
	if err := system.SaveFile(p.file, b); err != nil {
		return err
	}
	p.content = b
	return nil
}

// noPeers is the text of a file without addresses.
const noPeers = "[]"

// leftSuffix ends the name of the file that lists the members at the time the agent left.
const leftSuffix = ".left"

// load returns the addresses. With rejoin, if there are none, it returns the addresses from
// before the agent left.
func (p *peers) load(rejoin bool) (addresses []string, err error) {
	if p.file == "" {
		return nil, nil
	}
	addresses, p.content, err = p.read(p.file)
	p.startedEmpty = addresses != nil && len(addresses) == 0
	if err != nil || len(addresses) > 0 || !rejoin {
		return addresses, err
	}
	addresses, _, err = p.read(p.file + leftSuffix)
	return addresses, err
}

// read returns the addresses in a file and its raw content. Both are nil if the file does not exist.
func (p *peers) read(file string) (addresses []string, text []byte, err error) {
	text, err = os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	addresses, err = parsePeers(text)
	if err != nil {
		return nil, nil, fmt.Errorf("%s is corrupt: %w", file, err)
	}
	return addresses, text, nil
}

func parsePeers(b []byte) ([]string, error) {
	var addresses []string
	if err := json.Unmarshal(b, &addresses); err != nil {
		return nil, err
	}
	for _, a := range addresses {
		if _, err := netip.ParseAddrPort(a); err != nil {
			return nil, err
		}
	}
	return addresses, nil
}

// forget moves the addresses, if any, to the file with leftSuffix, and leaves an empty list in their place.
func (p *peers) forget() error {
	if p.content != nil && string(p.content) != noPeers {
		if err := system.SaveFile(p.file+leftSuffix, p.content); err != nil {
			return err
		}
	}
	return p.save([]string{})
}

// ForgetPeers removes the addresses that a pool has saved in its Config.PeersFile. The pool must not run.
func ForgetPeers(file string) error {
	for _, name := range []string{file, file + leftSuffix} {
		if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := system.SaveFile(name, []byte(noPeers)); err != nil {
			return err
		}
	}
	return nil
}
