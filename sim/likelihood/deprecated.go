package likelihood

// Deprecated: Use [DefaultFutures].
const UsualFutures = DefaultFutures

// Deprecated: Use [Point.FailureRate].
func (p Point) Share() float64 { return p.FailureRate() }
