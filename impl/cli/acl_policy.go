package cli

import (
	"cmp"
	"flag"

	capi "github.com/hashicorp/consul/api"
)

const noMergeUsage = "clear all fields that the options do not set, except the name"

// definePolicyFlags defines the flags for the content of a policy. It returns a function that
// applies the flags set on the command line to a policy.
func definePolicyFlags(f *flag.FlagSet, c *call) (apply func(*capi.ACLPolicy) error) {
	description := f.String("description", "", descriptionUsage)
	rules := f.String("rules", "", "`RULES` in HCL or JSON, or @FILE, or - for standard input")
	var datacenters stringList
	f.Var(&datacenters, "valid-datacenter", "`NAME` of a datacenter to which the policy is limited"+repeatable)
	return func(p *capi.ACLPolicy) error {
		if isSet(f, "description") {
			p.Description = *description
		}
		if isSet(f, "rules") {
			b, err := c.textInput(*rules)
			if err != nil {
				return c.failf("Error loading rules: %v", err)
			}
			p.Rules = string(b)
		}
		p.Datacenters = replaceOrAppend(p.Datacenters, datacenters, false)
		return nil
	}
}

func policyCreateCommand() command {
	return command{
		usage:    "-name NAME [options]",
		synopsis: "Creates a policy",
		about: "Creates a policy, for example:\n\n" +
			`  -name web-config -rules 'key_prefix "web/" { policy = "read" }'`,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out, apply := aclOutputFlags(f, c), definePolicyFlags(f, c)
			var policy capi.ACLPolicy
			f.StringVar(&policy.Name, "name", "", "`NAME` of the policy")
			return withoutArguments(func() error {
				if policy.Name == "" {
					return c.failf("Missing required '-name' flag")
				}
				if err := apply(&policy); err != nil {
					return err
				}
				return createACL(out, policyKind, &policy, aclText.policy)
			})
		},
	}
}

func policyUpdateCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Changes a policy",
		about:    "Changes the given fields and keeps the rest. With -id, -name is the new name.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out, ref, apply := aclOutputFlags(f, c), aclRefFlags(f, policyKind), definePolicyFlags(f, c)
			noMerge := f.Bool("no-merge", false, noMergeUsage)
			return c.retryingConflicts(func() error {
				policy, err := readFromPrimary[capi.ACLPolicy](c, *ref)
				if err != nil {
					return err
				}
				if *noMerge {
					policy = &capi.ACLPolicy{ID: policy.ID, Name: policy.Name}
				}
				policy.Name = cmp.Or(ref.name, policy.Name)
				if err := apply(policy); err != nil {
					return err
				}
				return updateACL(out, policyKind, policy.ID, policy.ModifyIndex, policy, aclText.policy)
			})
		},
	}
}
