package kernel

import (
	"reflect"
	"testing"
)

func TestCallers(t *testing.T) {
	const prefix = `goroutine 7 [running, synctest bubble 1, node a]:
tribune/sim/kernel.stacks(...)
	/tribune/sim/kernel/refusal.go:60
syscall.simSyscall(0x101, 0xffffffffffffff9c)
	/go/src/syscall/tribune_sim.go:24 +0x1d
syscall.Syscall6(...)
	/go/src/syscall/syscall_linux.go:95
`
	modules := []string{"example.com/mine", "tribune"}
	for name, c := range map[string]struct {
		dump       string
		stdlibFunc string
		callSites  []Frame
	}{
		"a third-party library": {prefix + `os.OpenFile({0xc000012345, 0x4}, 0x0)
	/go/src/os/file.go:410 +0x3e
gopkg.in/yaml%2ev3.(*parser).read(0xc000012345, {0x1, 0x2})
	/mod/gopkg.in/yaml.v3@v3.0.1/a directory/yaml.go:12 +0x3e
example.com/mine.Run.func1()
	/home/me/mine/run.go:31 +0x3e
tribune/sim.(*Node).Start.func1()
	/tribune/sim/node.go:160 +0x3e
created by tribune/sim.(*Node).Start in goroutine 1
	/tribune/sim/node.go:150 +0x3e
`, "os.OpenFile", []Frame{
			{"gopkg.in/yaml.v3.(*parser).read", "/mod/gopkg.in/yaml.v3@v3.0.1/a directory/yaml.go:12"},
			{"example.com/mine.Run.func1", "/home/me/mine/run.go:31"},
		}},
		"a goroutine of the standard library": {prefix + `net/http.(*Transport).dialConnFor(0xc0001, 0xc0002)
	/go/src/net/http/transport.go:1500 +0x3e
created by net/http.(*Transport).startDialConnForLocked in goroutine 9
	/go/src/net/http/transport.go:1480 +0x3e

goroutine 8 [sleep, synctest bubble 1]:
tribune/sim.idle()
	/tribune/sim/idle.go:1 +0x3e

goroutine 9 [select, synctest bubble 1, node a]:
net/http.(*Client).Get(0xc0001)
	/go/src/net/http/client.go:480 +0x3e
net/http.Get(...)
	/go/src/net/http/client.go:450
main.ask(0x1)
	/home/me/main.go:8 +0x3e
`, "net/http.Get", []Frame{{"main.ask", "/home/me/main.go:8"}}},
		"a function of the standard library as a goroutine": {prefix + `net/http.ListenAndServe({0x1, 0x2}, {0x0, 0x0})
	/go/src/net/http/server.go:3600 +0x3e
created by example.com/mine_test.start in goroutine 3
	/home/me/mine/run_test.go:5 +0x3e
`, "net/http.ListenAndServe", []Frame{{"example.com/mine_test.start", "/home/me/mine/run_test.go:5"}}},
		"no caller": {prefix, "syscall.Syscall6", nil},
	} {
		stdlibFunc, callSites := callersOf(syscallEntry, c.dump, modules)
		if stdlibFunc != c.stdlibFunc || !reflect.DeepEqual(callSites, c.callSites) {
			t.Errorf("%s: callersOf() = %s, %+v; want %s, %+v",
				name, stdlibFunc, callSites, c.stdlibFunc, c.callSites)
		}
	}
}

func TestPackageOf(t *testing.T) {
	for function, want := range map[string]string{
		"main._Cfunc_one": "main",
		"github.com/mattn/go-sqlite3._Cfunc_sqlite3_step": "github.com/mattn/go-sqlite3",
		"gopkg.in/lib%2ev2.open.func1":                    "gopkg.in/lib.v2",
	} {
		if got := PackageOf(function); got != want {
			t.Errorf("PackageOf(%s) = %s, want %s", function, got, want)
		}
	}
}
