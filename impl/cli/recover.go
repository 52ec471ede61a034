package cli

import (
	"errors"
	"flag"
	"fmt"
	"io"

	"tribune/impl/cli/recovery"
)

func recoverCommand() command {
	return command{
		usage:    "[options] DATA_DIR...",
		synopsis: "Recovers a cluster that has lost its majority",
		about: "Use this only if a majority of the servers will never return. Stop all that are\n" +
			"left and give their data directories, or copies of them. The command shows the\n" +
			"end of each log, which server to start from and what may be lost. It changes\n" +
			"no data directory without -write. docs/agent/runbook.md has all steps.",
		local: true,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			write := f.Bool("write", false, "write raft/peers.json, so that the chosen server restarts as the only voter")
			save := f.String("save", "", "save the chosen server's state as a snapshot to `FILE`")
			return func(dirs []string) error { return c.recover(dirs, *save, *write) }
		},
	}
}

func (c *call) recover(dirs []string, save string, write bool) error {
	if len(dirs) == 0 {
		return errors.New("give the data directory of at least one stopped server")
	}
	out, err := c.resolveOutput(save)
	if err != nil {
		return err
	}
	defer c.divertMessages(out)()
	defer c.startProgress("Reading the raft data", 0).stop()
	var survivors []recovery.Survivor
	for _, dir := range dirs {
		s, err := recovery.Inspect(dir)
		if err != nil {
			return err
		}
		survivors = append(survivors, s)
	}
	plan, err := recovery.Choose(survivors)
	if err != nil {
		return err
	}
	if err := printPlan(c.Stdout, survivors, plan); err != nil {
		return err
	}
	if save != "" {
		s, err := plan.From.Snapshot()
		if err != nil {
			return err
		}
		if err := out.saveArchive(s.Write); err != nil {
			return err
		}
		fmt.Fprintf(c.Stdout, "\nSaved the chosen server's state to %s.\n", save)
	}
	if !write {
		_, err := fmt.Fprintln(c.Stdout, "\nNo data directory was changed. To recover, run this on that server with -write.")
		return err
	}
	name, err := plan.From.WritePeers()
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.Stdout, `
Wrote %s. Next:
  1. On every other server, move the directory raft out of the data directory.
     A server with its old raft directory cannot join the recovered cluster.
  2. Start this server. It becomes the leader.
  3. Start the other servers. They copy its state.
`, name)
	return err
}

func printPlan(out io.Writer, survivors []recovery.Survivor, plan recovery.Plan) error {
	w := newTable(out, 2)
	fmt.Fprintln(w, "Directory\tServer ID\tLast term\tLast index\tSnapshot index\tLog")
	for _, s := range survivors {
		log := "intact"
		if s.Incomplete {
			log = "entries missing"
		}
		printf(w, "%s\t%s\t%d\t%d\t%d\t%s\n", s.Dir, s.ID, s.LastTerm, s.LastIndex, s.SnapshotIndex, log)
	}
	fmt.Fprintf(w, "\nStart from %s.\n", plan.From.Dir)
	if plan.Lossless() {
		fmt.Fprintln(w, "No acknowledged write is lost: these directories belong to a majority of the voters.\n"+
			"If all of these servers can run, start them instead; they need no recovery.")
	} else {
		fmt.Fprintf(w, "Its log ends at index %d. Acknowledged writes that it lacks may be lost.\n"+
			"They would be on these voters (%d of %d):\n", plan.From.LastIndex, len(plan.Missing), plan.Voters)
		for _, m := range plan.Missing {
			printf(w, "  %s at %s\n", m.ID, m.Address)
		}
		fmt.Fprintln(w, "If any of them still has its data, run this command there too. Start from the server\n"+
			"with the highest last term and, among those, the highest last index.")
	}
	fmt.Fprintln(w, "Writes at the end of the log that were never acknowledged will take effect.")
	return w.Flush()
}
