package main

import (
	"fmt"
	"io"
	"sync"
	"time"

	"tribune/sim/detrt"
)

// addresses prints the addresses of heap objects, while goroutines start and end and the garbage collector runs.
func addresses(out io.Writer) {
	detrt.NewNode("n", 1).Go(func() {
		var kept [][]byte
		for round := range 50 {
			for size := 8; size < 1<<17; size = size*3/2 + 8 {
				b := make([]byte, size)
				fmt.Fprintf(out, "%d: %d bytes at %p\n", round, size, b)
				if size%3 > 0 {
					kept = append(kept, b)
				}
			}
			var wg sync.WaitGroup
			for range 20 {
				wg.Go(func() {
					var local [100]byte
					time.Sleep(time.Millisecond)
					fmt.Fprintf(out, "%d: a goroutine's variable at %p\n", round, &local)
				})
			}
			wg.Wait()
			time.Sleep(time.Second)
		}
		fmt.Fprintln(out, len(kept))
	})
	for range 10 {
		time.Sleep(5500 * time.Millisecond)
		detrt.Collect()
	}
}
