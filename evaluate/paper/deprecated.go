package paper

// Here is the former name of [Claim.Measured].
//
// Deprecated: Use [Claim.Measured].
func (c Claim) Here() string { return c.Measured() }
