package gossip_test

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/gossip"
	"tribune/impl/gossip/keyring"
)

const (
	keyA = "YWFhYWFhYWFhYWFhYWFhYQ==" // 16 times "a"
	keyB = "YmJiYmJiYmJiYmJiYmJiYg=="
	keyC = "Y2NjY2NjY2NjY2NjY2NjYw=="
)

func (w *world) startEncrypted(i int, key string) {
	w.Helper()
	w.startWith(i, gossip.Settings{Encryption: gossip.Encryption{Key: key, Dir: "/"}})
}

func (w *world) keyring(op keyring.Op, key string) keyring.Response {
	return w.pool(1).Keyring(w.Context(), keyring.Request{Op: op, Key: key})
}

func (w *world) changeKey(op keyring.Op, key string) {
	w.Helper()
	if r := w.keyring(op, key); r.Error != "" {
		w.Fatalf("Keyring(%s, %s) = %+v, want no error", op, key, r)
	}
}

func (w *world) rotate(from, to string) {
	w.Helper()
	w.changeKey(keyring.Install, to)
	w.changeKey(keyring.Use, to)
	w.changeKey(keyring.Remove, from)
}

func (w *world) wantKeys(keys, primary map[string]int) {
	w.Helper()
	if r := w.keyring(keyring.List, ""); r.Error != "" || !maps.Equal(r.Keys, keys) || !maps.Equal(r.PrimaryKeys, primary) {
		w.Errorf("Keyring(list) = %+v, want keys %v, primary keys %v and no error", r, keys, primary)
	}
}

func TestAdjacentRolloutStagesCanJoin(t *testing.T) {
	stages := []gossip.Encryption{
		{},
		{Key: keyA, AcceptPlaintext: true, SendPlaintext: true},
		{Key: keyA, AcceptPlaintext: true},
		{Key: keyA},
	}
	inWorld(t, func(w *world) {
		n := 0
		for i, first := range stages {
			for j, second := range stages {
				n += 2
				w.startWith(n, gossip.Settings{Encryption: first})
				_, err := w.startWith(n+1, gossip.Settings{Encryption: second}).Join(w.Context(),
					[]string{addr(n).String()})
				if want := i-j <= 1 && j-i <= 1; (err == nil) != want {
					w.Errorf("stage %d joins stage %d: error = %v, want success: %t", j, i, err, want)
				}
			}
		}
	})
}

func TestWrongKeyCanBeCorrected(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startEncrypted(1, keyA)
		w.startEncrypted(2, keyB)
		if _, err := w.pool(2).Join(w.Context(), []string{addr(1).String()}); err == nil {
			w.Error("Join() with a different key succeeded, want an error")
		}
		w.wantView(1, alive(1))
		w.wantView(2, alive(2))
		w.close(2)
		w.startEncrypted(2, keyA)
		w.join(2, 1)
	})
}

func TestRotationSurvivesRestart(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startEncrypted(1, keyA)
		w.startEncrypted(2, keyA)
		w.join(1, 2)
		w.rotate(keyA, keyB)
		w.close(2)
		w.startEncrypted(2, keyA)
		w.join(2, 1)
		w.wantKeys(map[string]int{keyB: 2}, map[string]int{keyB: 2})
	})
}

func TestUseNeedsKeyOnAllMembers(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startEncrypted(1, keyA)
		w.changeKey(keyring.Install, keyB)
		w.wantKeys(map[string]int{keyA: 1, keyB: 1}, map[string]int{keyA: 1})
		w.startEncrypted(2, keyA)
		w.join(1, 2)
		if r := w.keyring(keyring.Use, keyB); r.Messages[name(2)] != "Requested key is not in the keyring" {
			w.Errorf("Keyring(use) = %+v, want a refusal by %s", r, name(2))
		}
		w.wantKeys(map[string]int{keyA: 2, keyB: 1}, map[string]int{keyA: 2})
	})
}

func TestNewMemberIgnoresOldChanges(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startEncrypted(1, keyA)
		w.rotate(keyA, keyB)
		w.rotate(keyB, keyC)
		w.startEncrypted(2, keyC)
		w.join(2, 1)
		time.Sleep(10 * time.Second)
		w.wantKeys(map[string]int{keyC: 2}, map[string]int{keyC: 2})
	})
}

func TestKeyringReportsUnreachableMembers(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startEncrypted(1, keyA)
		w.startEncrypted(2, keyA)
		w.join(1, 2)
		w.close(2)
		if r := w.keyring(keyring.Install, keyB); r.Error != "1/2 nodes reported success" {
			w.Errorf("Keyring(install) with an unresponsive member = %+v, want 1/2 successes", r)
		}
		time.Sleep(time.Minute)
		if r := w.keyring(keyring.List, ""); r.Error != "" || !strings.HasPrefix(r.Messages[name(2)], "Node has failed") {
			w.Errorf("Keyring(list) with a failed member = %+v, want a message and no error", r)
		}
	})
}

func TestFullKeyringCanBeListed(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startEncrypted(1, keyring.NewKey())
		for range keyring.MaxKeys - 1 {
			w.changeKey(keyring.Install, keyring.NewKey())
		}
		if r := w.keyring(keyring.Install, keyA); r.Error == "" {
			w.Error("Keyring(install) on a full keyring succeeded, want an error")
		}
		if r := w.keyring(keyring.List, ""); len(r.Keys) != keyring.MaxKeys {
			w.Errorf("Keyring(list) = %+v, want %d keys", r, keyring.MaxKeys)
		}
	})
}

func TestOverfullKeyringFile(t *testing.T) {
	inWorld(t, func(w *world) {
		var keys []string
		for range 40 {
			keys = append(keys, keyring.NewKey())
		}
		w.machine(1).Enter()
		if err := os.WriteFile("/local.keyring", []byte(`["`+strings.Join(keys, `","`)+`"]`), 0o600); err != nil {
			w.Fatal(err)
		}
		w.startEncrypted(1, keyA)
		w.changeKey(keyring.Remove, keys[39])
		r := w.keyring(keyring.List, "")
		const want = "Only the first 20 of 39 keys are listed"
		if r.Error != "" || len(r.Keys) != 20 || r.PrimaryKeys[keys[0]] != 1 || r.Messages[name(1)] != want {
			w.Errorf("Keyring(list) = %+v, want 20 keys, the file's first as the primary one, and the message %q", r, want)
		}
	})
}

// TestEncryptionVersionZeroIsRejected sends a datagram and a stream with encryption version 0. memberlist would
// panic on either if the pool's sockets did not reject them.
func TestEncryptionVersionZeroIsRejected(t *testing.T) {
	block, err := aes.NewCipher(bytes.Repeat([]byte("a"), 16))
	if err != nil {
		t.Fatal(err)
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		t.Fatal(err)
	}
	seal := func(header []byte) []byte {
		const version = 0
		nonce := make([]byte, gcm.NonceSize())
		return gcm.Seal(slices.Concat(header, []byte{version}, nonce), nonce, []byte("a message without padding"), header)
	}
	const encryptMsg = 10
	datagram := seal(nil)
	stream := seal(binary.BigEndian.AppendUint32([]byte{encryptMsg}, uint32(len(datagram))))
	inWorld(t, func(w *world) {
		w.startEncrypted(1, keyA)
		w.startEncrypted(2, keyA)
		for network, message := range map[string][]byte{"udp": datagram, "tcp": stream} {
			conn, err := net.Dial(network, addr(1).String()+":8301")
			if err != nil {
				w.Fatal(err)
			}
			if _, err := conn.Write(message); err != nil {
				w.Error(err)
			}
			time.Sleep(time.Second)
			conn.Close()
		}
		w.join(2, 1)
	})
}
