// Package gofakes3 tests the unmodified S3 server gofakes3 with its bbolt backend.
package gofakes3

import (
	"testing"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	s := client.System([]string{"s3"}, func(string) sim.Main {
		return sim.Main{
			Package: "github.com/johannesboyne/gofakes3/cmd/gofakes3", Dir: "/data",
			Args: []string{"-host", ":8080", "-backend", "bolt", "-initialbucket", "bucket", "-quiet"},
		}
	})
	s.Generate = func(c *harness.Client) linearizability.Op {
		o := client.Generate(c)
		o.Key = "bucket/" + o.Key
		return o
	}
	s.Disk.Ordered = true // bbolt does not sync the directory of a new file
	return harness.Systems{"gofakes3": s}
}

func TestObjectsAreNotLost(t *testing.T) { client.Holds(t, systems(), "gofakes3", 5) }
