package cli

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/gossip/keyring"
)

func keygenCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Generates a new encryption key",
		about:    "Prints a random key for encrypted gossip, in base64.",
		local:    true,
		flags: func(_ *flag.FlagSet, c *call) func([]string) error {
			return func([]string) error {
				_, err := fmt.Fprintln(c.Stdout, keyring.NewKey())
				return err
			}
		},
	}
}

type keyringCall struct {
	*call
	install, use, remove         string
	list, listPrimary, localOnly bool
	relayFactor                  uint8
}

func keyringCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Manages gossip layer encryption keys",
		about: "Lists or changes the gossip keys of all agents in all datacenters.\n" +
			"To replace a key, -install the new one, -use it, and -remove the old one.\n" +
			"Each step can be repeated.\n" +
			"Agents that are down miss a change; -list names those marked as failed.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			k := &keyringCall{call: c}
			f.StringVar(&k.install, "install", "", "`KEY` to add for decryption")
			f.StringVar(&k.use, "use", "", "installed `KEY` to encrypt with")
			f.StringVar(&k.remove, "remove", "", "`KEY` to remove; it must not be in use")
			f.BoolVar(&k.list, "list", false, "list the installed keys, with the number of agents that have each")
			f.BoolVar(&k.listPrimary, "list-primary", false, "list the keys that agents encrypt with")
			f.BoolVar(&k.localOnly, "local-only", false, "list only the LAN pool of this datacenter")
			f.Func("relay-factor", "`NUMBER` of other agents, 0 to 5, through which each response is also sent",
				func(value string) (err error) {
					k.relayFactor, err = keyring.ParseRelayFactor(value)
					return err
				})
			return k.run
		},
	}
}

// exactlyOne reports whether one of the conditions holds, and no other.
func exactlyOne(conditions ...bool) bool {
	i := slices.Index(conditions, true)
	return i >= 0 && !slices.Contains(conditions[i+1:], true)
}

func (k *keyringCall) run(args []string) error {
	if len(args) > 0 || !exactlyOne(k.list, k.listPrimary, k.install != "", k.use != "", k.remove != "") {
		return errors.New("give exactly one of -list, -list-primary, -install KEY, -use KEY and -remove KEY")
	}
	client, err := k.client()
	if err != nil {
		return err
	}
	operator, options := client.Operator(), &capi.WriteOptions{RelayFactor: k.relayFactor}
	switch {
	case k.list || k.listPrimary:
		return k.print(operator)
	case k.localOnly:
		return errors.New("-local-only can only be set for list requests")
	case k.install != "":
		fmt.Fprintln(k.Stdout, "==> Installing new gossip encryption key...")
		return operator.KeyringInstall(k.install, options)
	case k.use != "":
		fmt.Fprintln(k.Stdout, "==> Changing primary gossip encryption key...")
		return operator.KeyringUse(k.use, options)
	}
	fmt.Fprintln(k.Stdout, "==> Removing gossip encryption key...")
	return operator.KeyringRemove(k.remove, options)
}

func (k *keyringCall) print(operator *capi.Operator) error {
	if k.listPrimary {
		fmt.Fprintln(k.Stdout, "==> Gathering installed primary encryption keys...")
	} else {
		fmt.Fprintln(k.Stdout, "==> Gathering installed encryption keys...")
	}
	pools, err := operator.KeyringList(&capi.QueryOptions{RelayFactor: k.relayFactor, LocalOnly: k.localOnly})
	if err != nil {
		return err
	}
	for _, pool := range pools {
		printf(k.Stdout, "\n%s:\n", keyring.PoolName(pool.Datacenter, pool.WAN))
		for _, member := range slices.Sorted(maps.Keys(pool.Messages)) {
			printf(k.Stdout, "  ===> %s: %s\n", member, pool.Messages[member])
		}
		keys := pool.Keys
		if k.listPrimary {
			keys = pool.PrimaryKeys
		}
		for _, key := range slices.Sorted(maps.Keys(keys)) {
			printf(k.Stdout, "  %s [%d/%d]\n", key, keys[key], pool.NumNodes)
		}
	}
	return nil
}
