package sim_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"tribune/impl/host"
	"tribune/internal/testenv"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/launch"
)

// programs returns the test programs by name. Each must print the same text in the simulated world and on Linux.
func programs() map[string]func() {
	return map[string]func(){
		"files": files, "directories": directories, "descriptors": descriptors, "locks": fileLocks,
		"memory": memoryMappings, "tcp": tcp, "tcp errors": tcpErrors, "udp": udp, "http": httpServer,
		"interfaces": interfaces, "unix sockets": unixSockets, "unix datagrams": unixDatagrams, "links": links,
		"ipv6": dualStack, "inotify": inotifyEvents, "direct syscalls": directSyscalls, "pipes": pipes,
		"snapshots": snapshots, "signals": selfSignals, "commands": subprocesses, "environment": environment,
		"event loops":        eventLoops,
		"chosen descriptors": chosenDescriptors, "vectors": vectoredTransfers, "process settings": processSettings,
		"tuned sockets": tunedSockets, "source addresses": sourceAddresses, "extended stat": extendedStat,
		"signaling pipes": signalingPipes,
	}
}

// check prints the error of an operation, if any. The text must not depend on the machine.
func check(what string, err error) {
	if err != nil {
		fmt.Println(what+":", err)
	}
}

// onLinux runs a program on the real machine, in a child process of the test.
func onLinux(in []byte, _ io.Writer) {
	var input [2]string // name and working directory of the program
	if err := json.Unmarshal(in, &input); err != nil {
		panic(err)
	}
	if err := os.Chdir(input[1]); err != nil {
		panic(err)
	}
	os.Stdout = os.Stderr // the test reads only the child's standard error
	check("PATH", os.Setenv("PATH", "/bin:/usr/bin"))
	programs()[input[0]]()
}

// inTheWorld runs a program in a simulated world.
func inTheWorld(in []byte, out io.Writer) {
	o := sim.Options{Seed: 1, Model: netmodel.LAN(), Mains: true,
		Log: func(_ time.Duration, _, line string) { fmt.Fprintln(out, line) }}
	err := sim.Run(o, func(w *sim.World) {
		n := w.AddNode(sim.NodeConfig{Name: "n", Addrs: []netip.Addr{netip.MustParseAddr("10.0.0.1")},
			Commands: fakeCommands})
		n.Exec(sim.Main{Func: programs()[string(in)], Dir: "/work"})
		n.Wait()
		if err := n.Err(); err != nil {
			fmt.Fprintln(out, "the process failed:", err)
		}
	})
	if err != nil {
		fmt.Fprintln(out, err)
	}
}

// fakeCommands simulates the external commands that the test program "commands" runs.
func fakeCommands(ctx context.Context, c host.Command) (int, error) {
	switch c.Args[0] {
	case "cat":
		_, err := io.Copy(c.Stdout, c.Stdin)
		return 0, err
	case "echo":
		_, err := fmt.Fprintln(c.Stdout, strings.Join(c.Args[1:], " "))
		return 0, err
	case "sleep":
		<-ctx.Done()
		return 0, ctx.Err()
	}
	return 1, nil
}

func skipWithoutIPv6(t *testing.T) {
	l, err := net.Listen("tcp6", "[::1]:0")
	if err != nil {
		t.Skip("this machine has no IPv6:", err)
	}
	_ = l.Close() // no connection was made
}

func TestLongProgramOutputMatchesLinux(t *testing.T) {
	testenv.Long(t)
	for name := range programs() {
		t.Run(name, func(t *testing.T) {
			if name == "ipv6" {
				skipWithoutIPv6(t)
			}
			input, err := json.Marshal([2]string{name, t.TempDir()})
			if err != nil {
				t.Fatal(err)
			}
			var linux, stderr bytes.Buffer
			if _, err := launch.Output(t.Context(), launch.Spec{Main: "linux", Input: input, Stderr: &linux}); err != nil {
				t.Errorf("launch.Output() of %s on Linux: error = %v, want nil", name, err)
			}
			world, err := launch.Output(t.Context(), launch.Spec{Main: "world", Input: []byte(name), Stderr: &stderr})
			if err != nil {
				t.Errorf("launch.Output() of %s in the simulation: error = %v, want nil\n%s", name, err, stderr.String())
			}
			if strings.TrimSpace(string(world)) != strings.TrimSpace(linux.String()) || linux.Len() == 0 {
				t.Errorf("output of %s in the simulation:\n%s\nwant the output on Linux, which must not be empty:\n%s",
					name, world, linux.String())
			}
		})
	}
}
