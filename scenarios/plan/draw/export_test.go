package draw

// Variation generates a storm of the focus variation, before other features are mixed into it.
var Variation = variation
