package definition

// Mistake is the former name of FieldError.
//
// Deprecated: Use [FieldError].
type Mistake = FieldError
