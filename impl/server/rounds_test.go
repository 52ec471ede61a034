package server

import (
	"testing"
	"testing/synctest"
)

func TestRoundIsSharedOnlyBeforeItBegins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, results := newRounds[int](), make(chan int)
		go b.run(t.Context(), func() int { return <-results })
		first := b.join()
		synctest.Wait() // the first round has begun
		second, third := b.join(), b.join()
		results <- 1
		results <- 2
		<-third.done
		if first.result != 1 || second.result != 2 || third.result != 2 {
			t.Errorf("results of one early and two late requests = %d, %d, %d; want 1, 2, 2",
				first.result, second.result, third.result)
		}
	})
}
