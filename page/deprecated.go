package page

// Deprecated: Use [StateInterval].
type Life = StateInterval

// Deprecated: Use [RoleInterval].
type Reign = RoleInterval

// Deprecated: Use [Injection].
type Strike = Injection

// Deprecated: Use [LikelihoodPoint].
type Chance = LikelihoodPoint
