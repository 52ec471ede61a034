package sim_test

import (
	"fmt"
	"os"
	"strings"

	"tribune/sim"
	"tribune/sim/trace"
)

// output runs a program on a node and returns the last line of its output.
func (s *fixture) output(n *sim.Node, m sim.Main) string {
	n.Exec(m)
	n.Wait()
	if err := n.Err(); err != nil {
		s.errorf("%s: Err() = %v, want nil", n.Name(), err)
	}
	last := ""
	for _, e := range s.recording.Recent() {
		if e.Kind == trace.Log {
			last = e.Text
		}
	}
	return last
}

// initializers tests that the initializers of a program's package-level variables see its arguments, environment,
// directory and files.
func initializers(s *fixture) {
	for _, name := range []string{"a", "b"} {
		got := s.output(s.node(name), sim.Main{
			Package: "tribune/sim/testdata/internal/early", Args: []string{"-x"}, Env: []string{"ID=" + name + "=1"},
			Dir: "/data", Files: map[string]string{"config": "of " + name},
		})
		if want := fmt.Sprintf(`["early" "-x"] early %s=1 "" /data of %[1]s`, name); got != want {
			s.errorf("the initializers on %s see %s, want %s", name, got, want)
		}
	}
}

// providedFiles tests Main.Files.
func providedFiles(s *fixture) {
	n := s.node("a")
	large := strings.Repeat("0123456789", 1000)
	for i, c := range []struct{ provided, want string }{
		{"first", "first"},
		{"first", "changed"}, // the previous process changed the file
		{"2nd", "2nd"},
	} {
		m := sim.Main{Dir: "/data", Files: map[string]string{"conf/small": c.provided, "/etc/large": large}, Func: func() {
			small, err := os.ReadFile("/data/conf/small")
			check("read", err)
			text, err := os.ReadFile("/etc/large")
			check("read", err)
			check("write", os.WriteFile("conf/small", []byte("changed"), 0o644))
			fmt.Println(string(small), string(text) == large)
		}}
		if i == 2 { // newly provided files survive an immediate power failure, despite the last process's unsynced write
			n.Exec(sim.Main{Dir: m.Dir, Files: m.Files, Func: func() {}})
			n.Wait()
			n.Crash()
		}
		if got, want := s.output(n, m), c.want+" true"; got != want {
			s.errorf("case %d: the process printed %q, want %q", i+1, got, want)
		}
	}
}
