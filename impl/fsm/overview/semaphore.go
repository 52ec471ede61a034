package overview

import (
	"encoding/json"
	"slices"
	"strings"

	"tribune/impl/fsm/kv"
	"tribune/impl/store"
)

// Each session that contends for a semaphore locks the key PREFIX/SESSION, whether it holds a slot or waits for one.
// Only the value of PREFIX/.lock says which sessions hold one.
const semaphoreKey = ".lock"

// Slot says whether a contender for a semaphore holds a slot.
type Slot string

// The values of Slot.
const (
	NoSemaphore Slot = ""
	SlotHeld    Slot = "held"
	SlotAwaited Slot = "awaited"
	SlotUnknown Slot = "unknown" // the caller may not read the list of holders
)

// slotOf returns what the lock of a session on a key stands for.
func slotOf(tx *store.Txn, ws store.WatchSet, canRead Permissions, session, key string) (Slot, error) {
	prefix, isContender := strings.CutSuffix(key, session)
	if !isContender {
		return NoSemaphore, nil
	}
	if !canRead.Key(prefix + semaphoreKey) {
		return SlotUnknown, nil
	}
	_, entry, err := kv.Get(tx, ws, prefix+semaphoreKey)
	if err != nil || entry == nil {
		return NoSemaphore, err
	}

	// Consul's client writes the holders as an object, and its guide to semaphores as a list.
	var asObject struct{ Holders map[string]bool }
	var asList struct{ Holders []string }
	if json.Unmarshal(entry.Value, &asObject) != nil && json.Unmarshal(entry.Value, &asList) != nil {
		return NoSemaphore, nil
	}
	if asObject.Holders[session] || slices.Contains(asList.Holders, session) {
		return SlotHeld, nil
	}
	return SlotAwaited, nil
}
