package launch

import "context"

// Deprecated: Use [ProcessOptions].
type Instruments = ProcessOptions

// Deprecated: Use [WithProcessOptions].
func WithInstruments(ctx context.Context, o ProcessOptions) context.Context {
	return WithProcessOptions(ctx, o)
}
