// Package revision identifies the commit from which the agent was built.
package revision

import "runtime/debug"

// A Commit is a commit of Tribune's repository. The zero value stands for an unknown one.
type Commit struct {
	ID   string // the abbreviated hash, followed by "+CHANGES" if the working tree differed, as in Consul
	Date string // the time of the commit, in RFC 3339
}

const (
	program  = "tribune/cmd/tribune"
	idLength = 8
)

// Current returns the commit that the go command recorded in this program.
func Current() Commit {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Commit{}
	}
	return of(info)
}

func of(info *debug.BuildInfo) Commit {
	// The commit of another program that links the agent need not be one of Tribune's. In the simulator it would also
	// make the responses, and so the runs, differ between commits that have the same code.
	if info.Path != program {
		return Commit{}
	}
	var c Commit
	modified := false
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			c.ID = s.Value[:min(len(s.Value), idLength)]
		case "vcs.time":
			c.Date = s.Value
		case "vcs.modified":
			modified = s.Value == "true"
		}
	}
	if modified && c.ID != "" {
		c.ID += "+CHANGES"
	}
	return c
}
