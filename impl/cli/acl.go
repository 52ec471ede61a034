package cli

import (
	"errors"
	"flag"
	"fmt"
	"strings"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/acl/agenttoken"
)

// aclCommands returns the acl command and its subcommands.
func aclCommands() map[string]command {
	group := func(synopsis, about string) command {
		return command{usage: "<subcommand> [options] [args]", synopsis: synopsis, about: about}
	}
	return map[string]command{
		"acl": group("Manages access control",
			"Start with bootstrap. Give the other commands a token with CONSUL_HTTP_TOKEN,\n"+
				"-token-file or -token; see docs/agent/acl.md."),
		"acl bootstrap":       aclBootstrapCommand(),
		"acl set-agent-token": aclSetAgentTokenCommand(),

		"acl token":        group("Manages tokens", "Requests carry a token's secret ID. Commands identify a token by its accessor ID."),
		"acl token create": tokenCreateCommand(),
		"acl token clone":  tokenCloneCommand(),
		"acl token read":   tokenReadCommand(),
		"acl token update": tokenUpdateCommand(),
		"acl token delete": aclDeleteCommand(tokenKind),
		"acl token list":   aclListCommand(tokenKind, aclText.tokenList),

		"acl policy":        group("Manages policies", "A policy is a named set of rules, to which tokens and roles link."),
		"acl policy create": policyCreateCommand(),
		"acl policy read":   aclReadCommand(policyKind, aclText.policy),
		"acl policy update": policyUpdateCommand(),
		"acl policy delete": aclDeleteCommand(policyKind),
		"acl policy list":   aclListCommand(policyKind, aclText.policyList),

		"acl role":        group("Manages roles", "A role is a named set of policies and identities, to which tokens link."),
		"acl role create": roleCreateCommand(),
		"acl role read":   aclReadCommand(roleKind, aclText.role),
		"acl role update": roleUpdateCommand(),
		"acl role delete": aclDeleteCommand(roleKind),
		"acl role list":   aclListCommand(roleKind, aclText.roleList),

		"acl auth-method":        group("Manages auth methods", "An auth method says which JWTs can be exchanged for a token; see docs/agent/acl.md."),
		"acl auth-method create": methodCreateCommand(),
		"acl auth-method read":   aclReadCommand(methodKind, aclText.method),
		"acl auth-method update": methodUpdateCommand(),
		"acl auth-method delete": aclDeleteCommand(methodKind),
		"acl auth-method list":   aclListCommand(methodKind, aclText.methodList),

		"acl binding-rule":        group("Manages binding rules", "A binding rule grants permissions to the logins that it selects."),
		"acl binding-rule create": ruleCreateCommand(),
		"acl binding-rule read":   aclReadCommand(ruleKind, aclText.rule),
		"acl binding-rule update": ruleUpdateCommand(),
		"acl binding-rule delete": aclDeleteCommand(ruleKind),
		"acl binding-rule list":   ruleListCommand(),

		"acl templated-policy":         group("Shows templated policies", "These are built-in rules for common purposes."),
		"acl templated-policy list":    templateListCommand(),
		"acl templated-policy read":    templateReadCommand(),
		"acl templated-policy preview": templatePreviewCommand(),
	}
}

// withoutArguments adapts a command that has only flags. Parsing stops at the first argument, so
// ignoring one would also ignore the flags after it, such as -expires-ttl.
func withoutArguments(run func() error) func([]string) error {
	return func(args []string) error {
		if len(args) > 0 {
			return fmt.Errorf("unexpected argument %q: this command takes only options", args[0])
		}
		return run()
	}
}

// isSet reports whether a flag was on the command line, even with an empty value.
func isSet(f *flag.FlagSet, name string) (set bool) {
	f.Visit(func(given *flag.Flag) { set = set || given.Name == name })
	return set
}

func isUUID(s string) bool {
	_, err := uuid.ParseUUID(s)
	return err == nil
}

// secretInput is like textInput, for a secret. An empty file or pipe is an error, since it usually
// means that the command that was to write it has failed.
func (c *call) secretInput(argument string) (string, error) {
	b, err := c.textInput(argument)
	secret := strings.TrimSpace(string(b))
	if err == nil && secret == "" && argument != "" {
		err = fmt.Errorf("found no secret in %q", argument)
	}
	return secret, err
}

func aclBootstrapCommand() command {
	return command{
		usage:    "[options] [SECRET | FILE | -]",
		synopsis: "Creates the first management token",
		about: "Creates a token with all permissions. This works once, unless bootstrapping is\n" +
			"reset (see docs/agent/acl.md). The secret is random, unless a UUID is given as the\n" +
			"argument, in a file or on standard input.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out := aclOutputFlags(f, c)
			return func(args []string) error {
				secret, err := c.bootstrapSecret(args)
				if err != nil {
					return err
				}
				client, err := c.client()
				if err != nil {
					return err
				}
				token, _, err := client.ACL().BootstrapWithToken(secret)
				if err != nil {
					return c.failf("Failed ACL bootstrapping: %v", err)
				}
				return printACL(out, token, aclText.token)
			}
		},
	}
}

func (c *call) bootstrapSecret(args []string) (string, error) {
	switch {
	case len(args) == 0:
		return "", nil
	case len(args) > 1:
		return "", fmt.Errorf("too many arguments (expected 0 or 1, got %d)", len(args))
	case args[0] == "-" || isUUID(args[0]):
		return c.secretInput(args[0])
	}
	secret, err := c.secretInput("@" + strings.TrimPrefix(args[0], "@"))
	if err != nil {
		return "", fmt.Errorf("the argument must be a UUID or a file with one: %w", err)
	}
	return secret, nil
}

const agentTokenTypes = "default, agent, recovery, replication, dns or config_file_service_registration"

func aclSetAgentTokenCommand() command {
	return command{
		usage:    "[options] TYPE SECRET",
		synopsis: "Sets one of an agent's own tokens",
		about: "TYPE is one of:\n" + agentTokenTypes + "\n\n" +
			"SECRET may be @FILE, or - for standard input; '' removes the token. " +
			"A token\nset this way survives a restart only with acl.enable_token_persistence.",
		flags: func(_ *flag.FlagSet, c *call) func([]string) error { return c.setAgentToken },
	}
}

func (c *call) setAgentToken(args []string) error {
	if len(args) != 2 {
		return errors.New("expected two arguments after the options: TYPE and SECRET")
	}
	kind, ok := agenttoken.ParseKind(args[0])
	switch {
	case args[0] == "recovery" || args[0] == "master":
		kind = agenttoken.Recovery
	case !ok:
		return c.failf("Unknown token type\nUse %s.", agentTokenTypes)
	}
	secret, err := c.secretInput(args[1])
	if err != nil {
		return err
	}
	if err := c.put("/v1/agent/token/"+string(kind), 0, struct{ Token string }{secret}, nil); err != nil {
		return c.failf("Failed to set ACL token %q: %v", args[0], err)
	}
	_, err = fmt.Fprintf(c.Stdout, "ACL token %q set successfully\n", args[0])
	return err
}
