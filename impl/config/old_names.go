package config

import (
	"fmt"
	"reflect"
	"strings"
)

// An override is a value that an old name gives to a current key of an earlier file.
type override struct {
	old, current string
	field, value reflect.Value // field belongs to the current key
}

func (o override) String() string {
	return fmt.Sprintf("%s overrides %s of an earlier file", o.old, o.current)
}

// overrides lists where an old name changes a setting that an earlier file has made under its current name. Within a
// file, the current name takes precedence. The old names that are missing here, such as ui and start_join, share the
// field of their current key.
func (c *Config) overrides() []override {
	fields := map[string]reflect.Value{}
	for _, s := range settings() {
		fields[s.key] = reflect.ValueOf(s.target(c)).Elem()
	}
	var all []override
	implies := func(old, current string, value reflect.Value) {
		oldIsLater := c.explicit[current] && c.lastFile[old] > c.lastFile[current]
		if oldIsLater && !fields[current].Equal(value) {
			all = append(all, override{old, current, fields[current], value})
		}
	}
	renamed := func(old, current string) {
		// Templates leave empty values behind. Only for a token does that have a meaning; for a policy or a CA it
		// would prevent the start.
		isEmpty := fields[old].Equal(reflect.ValueOf(""))
		if !isEmpty || strings.HasPrefix(current, "acl.tokens.") {
			implies(old, current, fields[old])
		}
	}

	for _, s := range aclTable() {
		for old := range strings.FieldsSeq(s.oldKeys) {
			renamed(old, s.key)
		}
	}
	if dc := c.oldACL.datacenter; dc != "" {
		implies("acl_datacenter", "acl.enabled", reflect.ValueOf(true))
		if !strings.EqualFold(dc, c.Primary) {
			renamed("acl_datacenter", "primary_datacenter")
		}
	}
	for _, k := range tlsKeys() {
		renamed(k.name, "tls.defaults."+k.name)
	}
	// This key has a second current name, which is Consul's. The first takes precedence over the old name here too.
	if c.lastFile["verify_server_hostname"] > c.lastFile["tls.defaults.verify_server_hostname"] {
		renamed("verify_server_hostname", "tls.internal_rpc.verify_server_hostname")
	}
	renamed("verify_incoming_rpc", "tls.internal_rpc.verify_incoming")
	renamed("verify_incoming_https", "tls.https.verify_incoming")
	renamed("ui_content_path", "ui_config.content_path")
	return all
}

// applyOverrides applies the result of overrides, with warnings: an old name in a later file may have been forgotten.
func (c *Config) applyOverrides() {
	for _, o := range c.overrides() {
		o.field.Set(o.value)
		c.Warnings = append(c.Warnings, o.String())
	}
}
