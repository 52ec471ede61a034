package spread

import "math"

// Wilson returns the 95 % score interval for a probability, given the number of successes in independent trials
// (E. B. Wilson: Probable inference, the law of succession, and statistical inference, JASA 22, 1927, pages 209
// to 212). Unlike the normal approximation, it is valid for few trials and for rates near 0 and 1.
// For no trials it is 0 to 1.
func Wilson(successes, trials int) (low, high float64) {
	if trials <= 0 {
		return 0, 1
	}
	const z = 1.959963984540054 // 95 % of a normal distribution lies within this many standard deviations
	n := float64(trials)
	p := float64(successes) / float64(trials)
	scale := 1 / (1 + z*z/n)
	center := scale * (p + z*z/(2*n))
	halfWidth := scale * z * math.Sqrt(p*(1-p)/n+z*z/(4*n*n))
	return max(0, center-halfWidth), min(1, center+halfWidth)
}
