package gossip

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
)

// memberlist responds to pings over TCP, but exports no way to send one. A connection carries one message each way:
//
//	plain:     type (1 byte) | msgpack
//	encrypted: encryptedType | length of the rest (4 bytes) | encryptionVersion | nonce | plain message in AES-GCM
//
// The type and the length of an encrypted message are its additional authenticated data.
const (
	pingType      = 0
	ackType       = 2
	encryptedType = 10

	encryptionVersion = 1
	maxAckSize        = 1024
)

// pingMessage is a ping, or its acknowledgement.
type pingMessage struct {
	SeqNo uint32
	Node  string // an agent with another name does not respond
}

var errNoAck = errors.New("the response does not acknowledge the ping")

// pingTCP returns nil if m acknowledges a ping over TCP within timeout.
func (p *Pool) pingTCP(m serf.Member, timeout time.Duration) error {
	ping := pingMessage{SeqNo: rand.Uint32(), Node: m.Name}
	body, err := p.codec.Encode(ping)
	if err != nil {
		return err
	}
	request, err := p.seal(append([]byte{pingType}, body...))
	if err != nil {
		return err
	}
	response, err := p.exchange(m, request, timeout)
	if err != nil {
		return err
	}
	response = p.unseal(response)
	if len(response) == 0 || response[0] != ackType {
		return errNoAck
	}
	var ack pingMessage
	if err := p.codec.Decode(response[1:], &ack); err != nil {
		return err
	}
	if ack.SeqNo != ping.SeqNo {
		return errNoAck
	}
	return nil
}

// exchange sends a message on a new connection, and returns the response.
func (p *Pool) exchange(m serf.Member, request []byte, timeout time.Duration) ([]byte, error) {
	deadline := time.Now().Add(timeout)
	conn, err := p.transport.DialAddressTimeout(memberlist.Address{Addr: address(m), Name: m.Name}, timeout)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // the outcome is known by then
	if err := conn.SetDeadline(deadline); err != nil {
		return nil, err
	}
	if _, err := conn.Write(request); err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(conn, maxAckSize))
}

// seal encrypts a message, if the pool sends encrypted ones.
func (p *Pool) seal(message []byte) ([]byte, error) {
	if !sendsEncrypted(p.settings) {
		return message, nil
	}
	gcm, err := newGCM(p.settings.Keyring.GetPrimaryKey())
	if err != nil {
		return nil, err
	}
	length := 1 + len(message) + gcm.Overhead()
	header := binary.BigEndian.AppendUint32([]byte{encryptedType}, uint32(length))
	return slices.Concat(header, []byte{encryptionVersion}, gcm.Seal(nil, nil, message, header)), nil
}

// unseal returns the plain form of a message, or nil if the pool does not accept it.
func (p *Pool) unseal(message []byte) []byte {
	if p.settings.EncryptionEnabled() && len(message) > streamVersionOffset {
		header := message[:streamVersionOffset]
		sealed := message[streamVersionOffset+1:]
		for _, key := range p.settings.Keyring.GetKeys() {
			gcm, err := newGCM(key)
			if err != nil {
				continue
			}
			if plain, err := gcm.Open(nil, nil, sealed, header); err == nil {
				return plain
			}
		}
	}
	if p.keys.enforced {
		return nil
	}
	return message
}

// newGCM returns a cipher that puts its nonce before the ciphertext.
func newGCM(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
