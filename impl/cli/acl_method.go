package cli

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"

	capi "github.com/hashicorp/consul/api"
)

// methodFlags defines the flags for the fields of an auth method, other than its name and type. It returns a function
// that sets the fields whose flags were given.
func methodFlags(f *flag.FlagSet, c *call) func(*capi.ACLAuthMethod) error {
	displayName := f.String("display-name", "", "`NAME` to show in user interfaces")
	description := f.String("description", "", descriptionUsage)
	ttl := f.Duration("max-token-ttl", 0, "`DURATION` after which its tokens expire, at least 1m; default: never")
	locality := f.String("token-locality", "", "`SCOPE` of its tokens: local (default) or global")
	config := f.String("config", "", "`JSON` with its configuration, @FILE, or - for standard input")
	for _, name := range []string{"kubernetes-host", "kubernetes-ca-cert", "kubernetes-service-account-jwt"} {
		f.String(name, "", "not supported: use the type jwt")
	}
	return func(m *capi.ACLAuthMethod) error {
		if isSet(f, "kubernetes-host") || isSet(f, "kubernetes-ca-cert") || isSet(f, "kubernetes-service-account-jwt") {
			return errors.New("the type kubernetes is not supported: docs/agent/acl.md shows how to use service account " +
				"tokens with the type jwt")
		}
		setIfGiven(f, "display-name", &m.DisplayName, *displayName)
		setIfGiven(f, "description", &m.Description, *description)
		setIfGiven(f, "max-token-ttl", &m.MaxTokenTTL, *ttl)
		setIfGiven(f, "token-locality", &m.TokenLocality, *locality)
		if *config == "" {
			return nil
		}
		text, err := c.textInput(*config)
		if err == nil {
			m.Config = nil // Unmarshal would merge the keys
			err = json.Unmarshal(text, &m.Config)
		}
		if err != nil {
			return fmt.Errorf("-config must be a JSON object, @FILE or -: %w", err)
		}
		return nil
	}
}

// setIfGiven sets a field to a value if the named flag was on the command line.
func setIfGiven[T any](f *flag.FlagSet, name string, field *T, value T) {
	if isSet(f, name) {
		*field = value
	}
}

// requireFlags returns an error for the first of the named flags whose value is empty.
func (c *call) requireFlags(f *flag.FlagSet, names ...string) error {
	for _, name := range names {
		if f.Lookup(name).Value.String() == "" {
			return c.failf("Missing required '-%s' flag", name)
		}
	}
	return nil
}

func methodCreateCommand() command {
	return command{
		usage:    "-name NAME -type jwt -config JSON [options]",
		synopsis: "Creates an auth method",
		about: "Creates an auth method, or replaces the one with that name, for example:\n\n" +
			"  -name ci -type jwt -max-token-ttl 1h -config @ci.json",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out, setFields := aclOutputFlags(f, c), methodFlags(f, c)
			var method capi.ACLAuthMethod
			f.StringVar(&method.Name, "name", "", "`NAME` of the auth method")
			f.StringVar(&method.Type, "type", "", "`TYPE` of the auth method: jwt")
			return withoutArguments(func() error {
				if err := c.requireFlags(f, "type", "name"); err != nil {
					return err
				}
				if err := setFields(&method); err != nil {
					return err
				}
				return createACL(out, methodKind, &method, aclText.method)
			})
		},
	}
}

func methodUpdateCommand() command {
	return command{
		usage:    "-name NAME [options]",
		synopsis: "Changes an auth method",
		about:    "Changes the given fields and keeps the rest; -config replaces the whole\nconfiguration. Existing tokens stay as they are.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out, ref, setFields := aclOutputFlags(f, c), aclRefFlags(f, methodKind), methodFlags(f, c)
			noMerge := f.Bool("no-merge", false, noMergeUsage)
			return c.retryingConflicts(func() error {
				method, err := readACL[capi.ACLAuthMethod](c, *ref, nil)
				if err != nil {
					return err
				}
				if *noMerge {
					method = &capi.ACLAuthMethod{Name: method.Name, Type: method.Type}
				}
				if err := setFields(method); err != nil {
					return err
				}
				return updateACL(out, methodKind, method.Name, method.ModifyIndex, method, aclText.method)
			})
		},
	}
}
