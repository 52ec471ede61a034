package nemesis

import (
	"fmt"
	"time"

	"tribune/sim"
)

const (
	clockJumpName = "clock-jump"
	maxJump       = 100 * 365 * 24 * time.Hour
)

func clockJump() Kind {
	return Kind{
		Name: clockJumpName, Takes: []string{"target!", "by!"}, Instant: true,
		Effects: SetsClock,
		begin: onEach(func(_ *Nemesis, s Injection, node *sim.Node) func() {
			node.Jump(s.By.Duration)
			return func() {}
		}),
		describe: func(s Injection, loc location) string {
			return fmt.Sprintf("the clock of %s jumps by %v", loc.target, s.By.Round(time.Millisecond))
		},
		check: func(c *checker) {
			if c.fault.By.Abs() > maxJump {
				c.fail("by", "by: %v is a jump of more than 100 years", c.fault.By)
			}
		},
		randomize: func(f *Fault, d randomParams) {
			f.By = d.between(time.Second, 10*time.Minute)
			if d.backward {
				f.By.Duration = -f.By.Duration
			}
		},
	}
}

func clockDrift() Kind {
	return Kind{
		Name: "clock-drift", Takes: []string{"target!", "rate!"},
		Effects:  ChangesClockRate,
		noEffect: noProcess,
		begin: onProcesses(func(_ *Nemesis, s Injection, node *sim.Node) func() {
			c := sim.ClockAt(s.Rate)
			return node.Drift(c.Num, c.Den)
		}),
		describe: func(s Injection, loc location) string {
			return fmt.Sprintf("the clock of %s runs at %s of true time", loc.target, sim.ClockAt(s.Rate).Rate())
		},
		check: func(c *checker) {
			rate := c.fault.Rate
			if !(rate >= 0.1 && rate <= 10) { // this form also rejects NaN
				c.fail("rate", "rate: %v of true time is not between 0.1 and 10; write a drift as +5%%, -5%% or 200ppm", rate)
			} else if !sim.ClockAt(rate).HasDrift() {
				c.fail("rate", "rate: %v of true time rounds to 1 (no drift): rates have a precision of 0.00001", rate)
			}
		},
		randomize: func(f *Fault, d randomParams) {
			f.Rate = 0.9 + 0.2*d.strength
			if !sim.ClockAt(f.Rate).HasDrift() {
				f.Rate = 1.1 // an exact clock would not be a fault
			}
		},
	}
}
