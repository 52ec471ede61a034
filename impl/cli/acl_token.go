package cli

import (
	"errors"
	"flag"

	capi "github.com/hashicorp/consul/api"
)

const descriptionUsage = "`TEXT` that describes its purpose"

func tokenCreateCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Creates a token",
		about: "Creates a token with the given policies, roles and identities, for example:\n\n" +
			"  -description 'web servers' -service-identity web -policy-name web-config",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out := aclOutputFlags(f, c)
			grantOptions := defineGrantFlags(f, tokenKind, "", defineTemplateFlags(f, "", variableFlag(f)))
			var token capi.ACLToken
			f.StringVar(&token.AccessorID, "accessor", "", "`UUID` to use as the accessor; default: a random one")
			f.StringVar(&token.SecretID, "secret", "", "`UUID` to use as the secret; default: a random one")
			f.StringVar(&token.Description, "description", "", descriptionUsage)
			f.BoolVar(&token.Local, "local", false, "make the token valid only in the datacenter that creates it")
			f.DurationVar(&token.ExpirationTTL, "expires-ttl", 0, "`DURATION` after which the token expires, at least 1m")
			return withoutArguments(func() error {
				if err := grantOptions.load(c); err != nil {
					return err
				}
				if grantOptions.empty() {
					return c.failf("Cannot create a token without specifying -policy-name, -policy-id, -role-name, " +
						"-role-id, -service-identity, -node-identity, -templated-policy, or -templated-policy-file at least once")
				}
				grantOptions.addToToken(&token)
				return createACL(out, tokenKind, &token, aclText.token)
			})
		},
	}
}

func tokenCloneCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Copies a token",
		about:    "Creates a token with the permissions and expiration time of another, and a\nnew secret.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out, ref := aclOutputFlags(f, c), aclRefFlags(f, tokenKind)
			var body struct{ Description string }
			f.StringVar(&body.Description, "description", "", descriptionUsage)
			return withoutArguments(func() error {
				id, err := c.resolve(*ref)
				if err != nil {
					return err
				}
				var clone capi.ACLToken
				if err := c.put(tokenKind.path(id)+"/clone", 0, body, &clone); err != nil {
					return c.failf("Error cloning token: %v", err)
				}
				return printACL(out, &clone, aclText.token)
			})
		},
	}
}

func tokenReadCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Shows a token",
		about:    "Shows the token with the given -accessor-id, or with -self the caller's own.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out, ref := aclOutputFlags(f, c), aclRefFlags(f, tokenKind)
			self := f.Bool("self", false, "show the token that the request carries")
			expanded := f.Bool("expanded", false, "show the rules of its policies and roles too; needs acl:read")
			return withoutArguments(func() error {
				token, err := c.readToken(*ref, *self)
				if err != nil {
					return err
				}
				if *expanded {
					return out.expandToken(token.AccessorID)
				}
				return printACL(out, token, aclText.token)
			})
		},
	}
}

func (c *call) readToken(r aclRef, self bool) (*capi.ACLToken, error) {
	if !self {
		return readACL[capi.ACLToken](c, r, c.query())
	}
	if r.id != "" {
		return nil, errors.New("give either -self or -accessor-id")
	}
	var token capi.ACLToken
	if err := c.get(tokenKind.path("self"), c.query(), &token); err != nil {
		return nil, c.failf("Error reading token: %v", err)
	}
	return &token, nil
}

func (o *aclOutput) expandToken(id string) error {
	client, err := o.client()
	if err != nil {
		return err
	}
	token, _, err := client.ACL().TokenReadExpanded(id, o.query())
	if err != nil {
		return o.failf("Error reading token %q: %v", id, err)
	}
	return printACL(o, token, aclText.expandedToken)
}

// tokenUpdate is the change that "acl token update" makes to a token's policies, roles and identities.
type tokenUpdate struct {
	replace, add *grantFlags

	mergePolicies, mergeRoles, mergeServices, mergeNodes bool
}

func defineTokenUpdateFlags(f *flag.FlagSet) *tokenUpdate {
	variables := variableFlag(f)
	u := &tokenUpdate{
		replace: defineGrantFlags(f, tokenKind, "", defineTemplateFlags(f, "replace-", variables)),
		add:     defineGrantFlags(f, tokenKind, "append-", defineTemplateFlags(f, "append-", variables)),
	}
	const usage = "deprecated: use the -append options"
	f.BoolVar(&u.mergePolicies, "merge-policies", false, usage)
	f.BoolVar(&u.mergeRoles, "merge-roles", false, usage)
	f.BoolVar(&u.mergeServices, "merge-service-identities", false, usage)
	f.BoolVar(&u.mergeNodes, "merge-node-identities", false, usage)
	return u
}

func (u *tokenUpdate) apply(c *call, t *capi.ACLToken) error {
	if err := u.replace.load(c); err != nil {
		return err
	}
	if err := u.add.load(c); err != nil {
		return err
	}
	t.Policies = replaceOrAppend(t.Policies, u.replace.policies, u.mergePolicies)
	t.Roles = replaceOrAppend(t.Roles, u.replace.roles, u.mergeRoles)
	t.ServiceIdentities = replaceOrAppend(t.ServiceIdentities, u.replace.services, u.mergeServices)
	t.NodeIdentities = replaceOrAppend(t.NodeIdentities, u.replace.nodes, u.mergeNodes)
	t.TemplatedPolicies = replaceOrAppend(t.TemplatedPolicies, u.replace.templates, false)
	u.add.addToToken(t)
	return nil
}

// replaceOrAppend returns values, or old with values appended if merge is set or values is empty.
func replaceOrAppend[T any](old, values []T, merge bool) []T {
	if merge || len(values) == 0 {
		return append(old, values...)
	}
	return values
}

func tokenUpdateCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Changes a token",
		about: "Changes the given fields and keeps the rest. -policy-name replaces all of\nthe token's policies, " +
			"-append-policy-name adds one, and so on.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out, ref, update := aclOutputFlags(f, c), aclRefFlags(f, tokenKind), defineTokenUpdateFlags(f)
			description := f.String("description", "", descriptionUsage)
			return c.retryingConflicts(func() error {
				token, err := readACL[capi.ACLToken](c, *ref, nil)
				if err == nil && !token.Local {
					token, err = readFromPrimary[capi.ACLToken](c, aclRef{kind: tokenKind, id: token.AccessorID})
				}
				if err != nil {
					return err
				}
				if isSet(f, "description") {
					token.Description = *description
				}
				if err := update.apply(c, token); err != nil {
					return err
				}
				return updateACL(out, tokenKind, token.AccessorID, token.ModifyIndex, token, aclText.token)
			})
		},
	}
}
