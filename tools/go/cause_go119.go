//go:build !go1.20

package cachalot

import "context"

// Go 1.19 has no context.Cause.
func withCause() (context.Context, func(error)) {
	ctx, cancel := context.WithCancel(context.Background())
	return ctx, func(error) { cancel() }
}
