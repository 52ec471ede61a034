package cli

import (
	"errors"
	"flag"
	"strings"

	capi "github.com/hashicorp/consul/api"
)

// ruleFlags defines the flags for the fields of a binding rule that can change. It returns a function that sets the
// fields whose flags were given.
func ruleFlags(f *flag.FlagSet) func(*capi.ACLBindingRule) {
	description := f.String("description", "", descriptionUsage)
	selector := f.String("selector", "", "`EXPRESSION` over value.NAME and list.NAME that selects logins; default: all")
	bindType := f.String("bind-type", "", "`TYPE` of the grant: service (default), node, role, policy or templated-policy")
	bindName := f.String("bind-name", "", "`NAME` of what is granted; may contain ${value.NAME}")
	var variables *capi.ACLTemplatedPolicyVariables
	f.Func("bind-vars", "`name=VALUE` for a templated policy; may contain ${value.NAME}", func(text string) error {
		key, value, ok := strings.Cut(text, "=")
		if !ok || !strings.EqualFold(key, "name") {
			return errors.New("expected name=VALUE")
		}
		variables = &capi.ACLTemplatedPolicyVariables{Name: value}
		return nil
	})
	return func(r *capi.ACLBindingRule) {
		setIfGiven(f, "description", &r.Description, *description)
		setIfGiven(f, "selector", &r.Selector, *selector)
		setIfGiven(f, "bind-type", &r.BindType, capi.BindingRuleBindType(*bindType))
		setIfGiven(f, "bind-name", &r.BindName, *bindName)
		if variables != nil || r.BindType != capi.BindingRuleBindTypeTemplatedPolicy {
			r.BindVars = variables
		}
	}
}

func ruleCreateCommand() command {
	return command{
		usage:    "-method NAME -bind-name NAME [options]",
		synopsis: "Creates a binding rule",
		about: "Creates a binding rule for an auth method, for example:\n\n" +
			"  -method ci -selector 'value.team == web' -bind-type role -bind-name 'deploy-${value.stage}'",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out, setFields := aclOutputFlags(f, c), ruleFlags(f)
			rule := capi.ACLBindingRule{BindType: capi.BindingRuleBindTypeService}
			f.StringVar(&rule.AuthMethod, "method", "", "`NAME` of the auth method")
			return withoutArguments(func() error {
				if err := c.requireFlags(f, "method", "bind-name"); err != nil {
					return err
				}
				setFields(&rule)
				return createACL(out, ruleKind, &rule, aclText.rule)
			})
		},
	}
}

func ruleUpdateCommand() command {
	return command{
		usage:    "-id ID [options]",
		synopsis: "Changes a binding rule",
		about:    "Changes the given fields and keeps the rest. Existing tokens stay as they are.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out, ref, setFields := aclOutputFlags(f, c), aclRefFlags(f, ruleKind), ruleFlags(f)
			noMerge := f.Bool("no-merge", false, "clear all fields that the options do not set, except the ID and the method")
			return c.retryingConflicts(func() error {
				rule, err := readACL[capi.ACLBindingRule](c, *ref, nil)
				if err != nil {
					return err
				}
				if *noMerge {
					rule = &capi.ACLBindingRule{ID: rule.ID, BindType: capi.BindingRuleBindTypeService}
				}
				setFields(rule)
				return updateACL(out, ruleKind, rule.ID, rule.ModifyIndex, rule, aclText.rule)
			})
		},
	}
}

func ruleListCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Lists the binding rules",
		about:    "Lists all binding rules of the datacenter, or those of one auth method.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out := aclOutputFlags(f, c)
			method := f.String("method", "", "`NAME` of the auth method whose rules to list")
			return withoutArguments(func() error {
				client, err := c.client()
				if err != nil {
					return err
				}
				rules, _, err := client.ACL().BindingRuleList(*method, c.query())
				if err != nil {
					return c.failf("Failed to retrieve the binding rule list: %v", err)
				}
				return printACL(out, rules, aclText.ruleList)
			})
		},
	}
}
