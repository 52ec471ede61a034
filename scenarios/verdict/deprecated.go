package verdict

import "fmt"

// Outage describes in one line how long the cluster was unavailable.
//
// Deprecated: Use Result.Measures.
func (f Figures) Outage() string {
	if len(f.Outages) == 0 {
		return "no fault was injected"
	}
	all := f.Outages[0]
	return fmt.Sprintf("per fault (%d): without a leader %v; without a write %v", all.Leaderless.Count,
		all.Leaderless, all.Writeless)
}
