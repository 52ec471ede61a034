package epidemic

import "math/rand/v2"

// Rumour is a kind of rumour mongering: a member that knows the update spreads it until it
// loses interest.
type Rumour struct {
	Direction Direction // Push or Pull
	// With Feedback, only contacts with already informed members count towards a member's
	// loss of interest; otherwise any contact counts.
	Feedback bool
	// With Coin, a member loses interest with probability 1/K per contact; otherwise after K rounds with contacts.
	// With Pull and Feedback, that count restarts whenever a caller needs the update.
	Coin bool
	K    int
}

// Outcome is the result of spreading a rumour.
type Outcome struct {
	Residue float64 // fraction of members that never received it
	Traffic float64 // updates sent per member
	Average float64 // mean rounds until a member received it, among those that did, except the source
	Last    float64 // rounds until the last of them received it
}

// The states of a member.
const (
	susceptible = iota // has not received the update
	infective          // spreads the update
	removed            // has received it and lost interest
)

// Run spreads a rumour among n members until no member is interested any more.
func (m Rumour) Run(r *rand.Rand, n int) Outcome {
	state := make([]int, n)
	count := make([]int, n) // rounds that count towards the loss of interest
	state[0] = infective
	active, informed, sent, sum, last := 1, 1, 0, 0, 0
	for round := 1; active > 0; round++ {
		previous := append([]int(nil), state...)
		useful, useless := make([]int, n), make([]int, n) // contacts of each infective member
		for caller := range n {
			sender, receiver := caller, randomPeer(r, n, caller)
			if m.Direction == Pull {
				sender, receiver = receiver, sender
			}
			if previous[sender] != infective {
				continue
			}
			sent++
			if previous[receiver] != susceptible {
				useless[sender]++
				continue
			}
			useful[sender]++
			if state[receiver] == susceptible {
				state[receiver] = infective
				informed++
				active++
				sum += round
				last = round
			}
		}
		for i := range n {
			if previous[i] == infective && m.losesInterest(r, &count[i], useful[i], useless[i]) {
				state[i] = removed
				active--
			}
		}
	}
	size := float64(n)
	return Outcome{
		Residue: (size - float64(informed)) / size, Traffic: float64(sent) / size,
		Average: float64(sum) / max(float64(informed-1), 1), Last: float64(last),
	}
}

// losesInterest decides after a round whether a member loses interest.
func (m Rumour) losesInterest(r *rand.Rand, count *int, useful, useless int) bool {
	contacts := useless
	if !m.Feedback {
		contacts += useful
	}
	if m.Coin {
		for range contacts {
			if r.IntN(m.K) == 0 {
				return true
			}
		}
		return false
	}
	switch {
	case m.Direction == Pull && m.Feedback && useful > 0:
		*count = 0 // of several callers in one round, any that needed the update resets the counter
	case contacts > 0:
		*count++
	}
	return *count >= m.K
}
