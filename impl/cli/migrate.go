package cli

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/backup/archive"
	"tribune/impl/backup/snapshot"
	"tribune/impl/cli/migrate"
)

const aboutSource = "SOURCE is the URL of a Consul agent, such as http://consul:8500, a snapshot\n" +
	"file, or the data directory of a stopped Consul server. The source is never\n" +
	"modified. -http-addr names the Tribune agent."

// migrationSource is the data that a migrate command starts from.
type migrationSource struct {
	*snapshot.Snapshot
	consul       *capi.Client       // nil unless the source is a running cluster
	laterEntries uint64             // number of log entries after the snapshot, if the source is a data directory
	gossip       migrate.Encryption // known only for a data directory
}

// withSource defines the flags that name a source, and adapts a command that takes one.
func (c *call) withSource(f *flag.FlagSet, run func(migrationSource) error) func([]string) error {
	from := f.String("from", "", "the `SOURCE`, in place of the argument")
	tokenFile := f.String("from-token-file", "", "`FILE` with a management token of Consul; default: the token for Tribune")
	return func(args []string) error {
		if *from != "" {
			args = append(args, *from)
		}
		if len(args) != 1 {
			return errors.New("give one source after the options: Consul's URL, a snapshot file or a data directory")
		}
		source, err := c.readSource(args[0], *tokenFile)
		if err != nil {
			return fmt.Errorf("reading %s: %w", args[0], err)
		}
		return run(source)
	}
}

func (c *call) readSource(from, tokenFile string) (s migrationSource, err error) {
	if strings.Contains(from, "://") {
		config := c.config()
		config.Address, config.Scheme = strings.TrimSuffix(from, "/"), "http" // a scheme in the address takes precedence
		if tokenFile != "" {
			token, err := c.textInput("@" + tokenFile)
			if err != nil {
				return s, err
			}
			config.Token, config.TokenFile = strings.TrimSpace(string(token)), ""
		}
		if s.consul, err = c.newClient(config); err == nil {
			s.Snapshot, err = c.download(s.consul)
		}
		return s, err
	}
	file, err := os.Open(from)
	if err != nil {
		return s, fmt.Errorf("%w (an agent's address begins with http:// or https://)", err)
	}
	defer file.Close()
	defer c.startProgress("Reading the snapshot", 0).stop()
	if info, statErr := file.Stat(); statErr == nil && info.IsDir() {
		s.Snapshot, s.laterEntries, err = migrate.ReadDataDir(from)
		s.gossip = migrate.EncryptionOfDataDir(from)
	} else {
		s.Snapshot, err = snapshot.Read(archive.File(file))
	}
	return s, err
}

// migrationTarget returns the state of the Tribune cluster. It fails if the agent is Consul, which
// during a migration often still listens on the default address.
func (c *call) migrationTarget() (*snapshot.Snapshot, error) {
	target, err := c.clusterState()
	if err == nil && target.FromConsul {
		return nil, fmt.Errorf("the agent at %s is Consul: name a Tribune agent with -http-addr", c.config().Address)
	}
	return target, err
}

func migrateCheckCommand() command {
	return command{
		usage:    "[options] SOURCE",
		synopsis: "Shows what a migration would and would not move",
		about:    "Changes nothing, and needs no Tribune cluster.\n\n" + aboutSource,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			return c.withSource(f, func(s migrationSource) error {
				if _, err := s.State.Load(); err != nil {
					return fmt.Errorf("the data cannot be loaded: %w", err)
				}
				if err := c.describeSource(s); err != nil {
					return err
				}
				var joinWarnings []string
				if s.consul != nil {
					s.gossip, joinWarnings = migrate.EncryptionOfAgent(s.consul), migrate.JoinWarnings(s.consul)
				}
				for _, warning := range append(migrate.Warnings(s.State, s.gossip), joinWarnings...) {
					fmt.Fprintln(c.Stdout, "Warning:", warning)
				}
				fmt.Fprintln(c.Stdout, "Note: Prometheus dashboards and alerts that were made for Consul need "+
					"telemetry.consul_compatible = true on Tribune's agents (docs/reference/metrics.md).")
				return nil
			})
		},
	}
}

func (c *call) describeSource(s migrationSource) error {
	if s.consul != nil {
		versions, err := migrate.Versions(s.consul)
		if err != nil {
			return err
		}
		fmt.Fprintln(c.Stdout, "Consul agents:")
		for _, version := range slices.Sorted(maps.Keys(versions)) {
			fmt.Fprintf(c.Stdout, "  %s: %d\n", printable(version), versions[version])
		}
	}
	items, err := snapshot.NewInventory(s.State)
	if err != nil {
		return err
	}
	fmt.Fprintf(c.Stdout, "To be moved, as of index %d:\n", s.Meta.Index)
	printCounts(c.Stdout, items)
	printOmissions(c.Stdout, s.Snapshot)
	if n := migrate.EphemeralKeys(s.State); n > 0 {
		fmt.Fprintf(c.Stdout, "Ephemeral keys, which may be deleted unless their session's owner moves to Tribune "+
			"within the grace period: %d\n", n)
	}
	if !s.State.ACL.Empty() {
		fmt.Fprintln(c.Stdout, "Consul's tokens, policies, roles and auth methods replace those of the Tribune cluster.")
	}
	if s.laterEntries > 0 {
		fmt.Fprintf(c.Stdout, "Log entries after the snapshot, which cannot be moved: %d\n", s.laterEntries)
	}
	return nil
}

func migrateLoadCommand() command {
	return command{
		usage:    "[options] SOURCE",
		synopsis: "Loads Consul's data into an empty Tribune cluster",
		about:    "Keys keep their flags, indexes and locks. Sessions and tokens keep their IDs.\n\n" + aboutSource,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			grace := f.Duration("grace", 10*time.Minute, graceUsage)
			force := f.Bool("force", false, "load even if ACL protection or data (as from a trial migration) would be lost")
			return c.withSource(f, func(s migrationSource) error { return c.migrateLoad(s, *grace, *force) })
		},
	}
}

func (c *call) migrateLoad(s migrationSource, grace time.Duration, force bool) error {
	target, err := c.migrationTarget()
	if err != nil {
		return err
	}
	if err := c.describeSource(s); err != nil {
		return err
	}
	conflicts := migrate.Conflicts(s.State, target.State)
	if s.laterEntries > 0 {
		conflicts = append(conflicts, "the raft log has entries after the snapshot; start this Consul server (alone, with "+
			"peers.json, if necessary) and migrate from its URL")
	}
	if len(conflicts) > 0 && !force {
		return fmt.Errorf("nothing was loaded:\n  - %s\nUse -force to load anyway", strings.Join(conflicts, "\n  - "))
	}
	var content bytes.Buffer
	if err := s.Write(&content); err != nil {
		return err
	}
	if err := c.upload(content.Bytes(), grace); err != nil {
		return fmt.Errorf("loading the data: %w", err)
	}
	fmt.Fprintf(c.Stdout, "Loaded. Agents have %v to move to Tribune. Next: %s migrate compare\n", grace, c.name())
	if s.consul == nil {
		return nil
	}
	changed, err := migrate.ChangedSince(s.consul, s.Snapshot, c.query())
	if changed {
		fmt.Fprintln(c.Stderr, "Warning: keys in Consul have changed since they were read. Unless this is a trial migration, "+
			"stop writes to Consul and load again with -force.")
	}
	return err
}

func migrateCompareCommand() command {
	return command{
		usage:    "[options] SOURCE",
		synopsis: "Compares Tribune's data with Consul's",
		about:    aboutCompare + "\n\n" + aboutSource,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			all := f.Bool("all", false, allUsage)
			return c.withSource(f, func(s migrationSource) error {
				target, err := c.migrationTarget()
				if err != nil {
					return err
				}
				if s.consul != nil {
					if err := migrate.RereadKeys(s.consul, s.Snapshot, c.query()); err != nil {
						return err
					}
				}
				return c.compare(s.Snapshot, target, *all)
			})
		},
	}
}
