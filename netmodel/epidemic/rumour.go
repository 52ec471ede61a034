package epidemic

import "math/rand/v2"

// Rumour is a kind of rumour mongering: a member that knows the update spreads it until it
// loses interest.
type Rumour struct {
	Direction Direction // Push or Pull
	// Feedback has a member lose interest only in contacts with members that knew
	// already; otherwise any contact counts.
	Feedback bool
	// Coin has a member lose interest with probability 1/K; otherwise after K contacts.
	Coin bool
	K    int
}

// Outcome is the end of a rumour.
type Outcome struct {
	Residue float64 // share of members that never heard it
	Traffic float64 // updates sent for each member
	Average float64 // rounds until a member heard it; members that never did do not count
	Last    float64 // rounds until the last of them knew
}

// The states of a member.
const (
	susceptible = iota // has not heard
	infective          // spreads the update
	removed            // knows it and has lost interest
)

// Run spreads a rumour among n members until no member is interested any more.
func (k Rumour) Run(r *rand.Rand, n int) Outcome {
	state := make([]int, n)
	count := make([]int, n) // contacts towards the loss of interest
	state[0] = infective
	active, heard, sent, sum, last := 1, 1, 0, 0, 0
	for round := 1; active > 0; round++ {
		before := append([]int(nil), state...)
		useful, useless := make([]int, n), make([]int, n) // contacts of each infective member
		for caller := range n {
			bankClient, listener := caller, other(r, n, caller)
			if k.Direction == Pull {
				bankClient, listener = listener, bankClient
			}
			if before[bankClient] != infective {
				continue
			}
			sent++
			if before[listener] != susceptible {
				useless[bankClient]++
				continue
			}
			useful[bankClient]++
			if state[listener] == susceptible {
				state[listener] = infective
				heard++
				active++
				sum += round
				last = round
			}
		}
		for i := range n {
			if before[i] == infective && k.losesInterest(r, &count[i], useful[i], useless[i]) {
				state[i] = removed
				active--
			}
		}
	}
	size := float64(n)
	return Outcome{
		Residue: (size - float64(heard)) / size, Traffic: float64(sent) / size,
		Average: float64(sum) / max(float64(heard-1), 1), Last: float64(last),
	}
}

// losesInterest decides after a round whether a member loses interest.
func (k Rumour) losesInterest(r *rand.Rand, count *int, useful, useless int) bool {
	contacts := useless
	if !k.Feedback {
		contacts += useful
	}
	if k.Coin {
		for range contacts {
			if r.IntN(k.K) == 0 {
				return true
			}
		}
		return false
	}
	switch {
	case k.Direction == Pull && k.Feedback && useful > 0:
		*count = 0 // several ask in one round: one that needed the update renews the interest
	case contacts > 0:
		*count++
	}
	return *count >= k.K
}
