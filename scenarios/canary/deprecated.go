package canary

import "context"

// Deprecated: Use [Result].
func Answer[T any](ctx context.Context, program string) (T, error) { return Result[T](ctx, program) }
