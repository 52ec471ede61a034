package base

import (
	"bytes"
	"strings"
)

// With workload.value_size, the KV clients pad their values. The padding exists only in the cluster: histories, traces and
// reports show the short value, which is unique by itself.

const padding = "."

// pad returns a value with at least size bytes.
func pad(value string, size int) []byte {
	return []byte(value + strings.Repeat(padding, max(size-len(value), 0)))
}

// unpad undoes pad. It keeps the padding of a value whose size has changed, so that this value matches no write.
func unpad(stored []byte, size int) string {
	if len(stored) != size {
		return string(stored)
	}
	return string(bytes.TrimRight(stored, padding))
}

// ValueOf returns a value from the cluster as the history has it.
func (s *Env) ValueOf(stored []byte) string { return unpad(stored, s.Plan.Scenario.Workload.ValueSize) }
