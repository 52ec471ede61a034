package jwtauth

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-viper/mapstructure/v2"
)

// settings are the keys of the Config of an auth method.
type settings struct {
	JWKSURL              string
	JWKSCACert           string
	OIDCDiscoveryURL     string
	OIDCDiscoveryCACert  string
	JWTValidationPubKeys []string

	JWTSupportedAlgs []string
	BoundAudiences   []string
	BoundIssuer      string
	ExpirationLeeway time.Duration
	NotBeforeLeeway  time.Duration
	ClockSkewLeeway  time.Duration

	ClaimMappings     map[string]string
	ListClaimMappings map[string]string
}

// decode reads a Config in JSON. Its types are as loose as in Consul, since templates write text for a number, a
// number for text, one value for a list, and a list of objects for an object.
func (s *settings) decode(config []byte) error {
	if len(config) == 0 {
		return nil
	}
	var tree map[string]any
	if err := json.Unmarshal(config, &tree); err != nil {
		return err
	}
	var keys mapstructure.Metadata
	d, err := mapstructure.NewDecoder(&mapstructure.DecoderConfig{
		Result: s, Metadata: &keys, WeaklyTypedInput: true, DecodeHook: decodeDuration,
	})
	if err != nil {
		return err
	}
	if err := d.Decode(tree); err != nil {
		return err
	}
	if len(keys.Unused) > 0 {
		return fmt.Errorf("unknown field %.64q", slices.Min(keys.Unused))
	}
	return nil
}

// decodeDuration is a hook of mapstructure that adds durations with a unit to the numbers of nanoseconds that it reads.
func decodeDuration(_, to reflect.Type, value any) (any, error) {
	text, _ := value.(string)
	if _, err := strconv.ParseInt(text, 0, 64); err == nil || text == "" || to != reflect.TypeFor[time.Duration]() {
		return value, nil
	}
	return time.ParseDuration(text)
}

// UseNanoseconds replaces each leeway with a unit in a method's Config by a number, the only form that Consul reads.
func UseNanoseconds(config map[string]any) {
	for key, value := range config {
		text, _ := value.(string)
		if d, err := time.ParseDuration(text); err == nil && text != "0" && strings.HasSuffix(strings.ToLower(key), "leeway") {
			config[key] = d.Nanoseconds()
		}
	}
}
