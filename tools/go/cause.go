//go:build go1.20

package cachalot

import "context"

// withCause returns a context for which context.Cause names the error that ends it.
func withCause() (context.Context, func(error)) {
	return context.WithCancelCause(context.Background())
}
