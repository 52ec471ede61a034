package definition

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// Consul's limits on metadata and weights.
const (
	maxMeta      = 64
	maxMetaKey   = 128
	maxMetaValue = 512
	maxWeight    = 65535
)

// ValidateService checks a service's name, address, port, weights and metadata. Its errors are of kind fault.Invalid.
func ValidateService(d api.ServiceDefinition) error {
	switch {
	case d.Name == "":
		return fault.New(fault.Invalid, "Missing service name")
	case api.AnyAddress(d.Address):
		return fault.New(fault.Invalid, "Invalid service address")
	case d.Port < -1 || d.Port > 65535: // -1 is a common way to say "no port"
		return fault.New(fault.Invalid, "Invalid service port %d", d.Port)
	}
	if w := d.Weights; w != nil {
		switch {
		case w.Passing < 1:
			return fault.New(fault.Invalid, "Invalid Weights: Passing must be greater than 0")
		case w.Warning < 0:
			return fault.New(fault.Invalid, "Invalid Weights: Warning must be greater or equal than 0")
		case w.Passing > maxWeight || w.Warning > maxWeight:
			return fault.New(fault.Invalid, "Invalid Weights: DNS Weight must be between 0 and 65535")
		}
	}
	if err := ValidateMeta(d.Meta); err != nil {
		return fault.New(fault.Invalid, "Invalid Service Meta: %w", err)
	}
	return nil
}

// ValidateMeta checks the metadata of a node or a service. It measures lengths in characters; Consul counts bytes.
func ValidateMeta(meta map[string]string) error {
	if len(meta) > maxMeta {
		return fmt.Errorf("metadata cannot contain more than %d key/value pairs", maxMeta)
	}
	for _, key := range slices.Sorted(maps.Keys(meta)) {
		value := meta[key]
		reason := ""
		switch {
		case key == "":
			reason = "Key cannot be blank"
		case strings.ContainsFunc(key, func(r rune) bool { return !strings.ContainsRune(metaKeyRunes, r) }):
			reason = "Key contains invalid characters"
		case utf8.RuneCountInString(key) > maxMetaKey:
			reason = fmt.Sprintf("Key is too long (limit: %d characters)", maxMetaKey)
		case strings.HasPrefix(key, reservedMetaPrefix):
			reason = fmt.Sprintf("Key prefix '%s' is reserved for internal use", reservedMetaPrefix)
		case utf8.RuneCountInString(value) > maxMetaValue:
			reason = fmt.Sprintf("Value is too long (limit: %d characters)", maxMetaValue)
		}
		if reason != "" {
			return fault.New(fault.Invalid, "Couldn't load metadata pair ('%s', '%s'): %s", key, value, reason)
		}
	}
	return nil
}

const (
	metaKeyRunes       = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
	reservedMetaPrefix = "consul-"
)
