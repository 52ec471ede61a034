package sim_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
	"weak"

	"tribune/internal/testenv"
	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/trace"
)

type resource struct{ name string }

func (r *resource) Close() error {
	fmt.Println("closed", r.name)
	return nil
}

// abandon sets finalizers of each signature and a cleanup, which use the process's files, channels and output.
func abandon() {
	check("create", os.WriteFile("/tmp/scratch", nil, 0o600))
	stop := make(chan string)
	runtime.SetFinalizer(&resource{"pointer"}, (*resource).Close)
	runtime.SetFinalizer(&resource{"interface"}, io.Closer.Close)
	runtime.SetFinalizer(&resource{"any"}, func(r any) (large [8]string) {
		stop <- r.(*resource).name
		return large
	})
	runtime.AddCleanup(&resource{}, func(name string) { fmt.Println("removed:", os.Remove(name)) }, "/tmp/scratch")
	os.NewFile(4, "not open in this process, but the output of the real one")
	fmt.Println("received", <-stop)
	select {}
}

// finalizers run in their process, and not at all after its end.
func finalizers(s *fixture) {
	live, dead := s.node("live"), s.node("dead")
	live.Exec(sim.Main{Func: abandon})
	dead.Exec(sim.Main{Func: abandon})
	time.Sleep(time.Second)
	dead.Kill()
	for range 3 {
		s.Live() // collects garbage
		time.Sleep(time.Second)
	}
	got := s.lines(trace.Log)
	for _, want := range []string{"closed pointer", "closed interface", "received any", "removed: <nil>"} {
		if !strings.Contains(got, "1s live "+want) || strings.Contains(got, "dead") {
			s.errorf("the finalizers printed:\n%swant %q from live, and nothing from dead", got, want)
		}
	}
	for fd := range 3 {
		if err := syscall.Fstat(fd, new(syscall.Stat_t)); err != nil {
			s.errorf("real descriptor %d: %v, want it to stay open", fd, err)
		}
	}
}

var garbage []byte

// muchGarbage returns a case in which goroutines allocate more than the memory limit, times factor, without any event.
// They print all that a collection could change.
func muchGarbage(factor int) testCase {
	return func(s *fixture) {
		n := s.node("n")
		s.run(n, func() {
			var pool sync.Pool
			pool.Put(new(int))
			target := weak.Make(&resource{})
			runtime.SetFinalizer(&resource{"early"}, (*resource).Close)
			var wg sync.WaitGroup
			for i, size := range []int{4 << 20, 16 << 10} {
				wg.Go(func() {
					for range 4 {
						for range factor * (440 << 20) / size {
							garbage = make([]byte, size)
						}
						requests++
						fmt.Println(i, requests, rand.Int())
						runtime.Gosched()
					}
				})
			}
			wg.Wait()
			fmt.Println(pool.Get() != nil, target.Value() != nil)
		})
	}
}

func TestLongGarbageDoesNotChangeRun(t *testing.T) {
	testenv.Long(t)
	if got, want := runCase(t, "garbage", 1, launch.Perturb{}), runCase(t, "little garbage", 1, launch.Perturb{}); got != want {
		t.Errorf("fingerprint with 3.4 GiB of garbage = %s, want %s as without it", got, want)
	}
}

func hoard() {
	var all [][]byte
	for range 100 {
		all = append(all, make([]byte, 100<<20))
	}
	runtime.KeepAlive(all)
}

func outOfMemory(s *fixture) { s.run(s.node("greedy"), hoard) }

func TestOutOfMemoryIsShort(t *testing.T) {
	var stderr bytes.Buffer
	_, err := launch.Output(t.Context(), launch.Spec{Main: "out of memory", Input: binary.BigEndian.AppendUint64(nil, 1),
		Stderr: &stderr})
	if err == nil {
		t.Skip("a build with a sanitizer has no memory limit")
	}
	got := stderr.String()
	for _, want := range []string{"out of memory", "3072 MiB", "node greedy", "sim_test.hoard"} {
		if !strings.Contains(got, want) || strings.Count(got, "\n") != 3 {
			t.Errorf("stderr:\n%swant three lines with %q", got, want)
		}
	}
}
