package cachalot

import (
	"errors"
	"fmt"
	"net/http"

	"example.com/cachalot/internal/wire"
)

// The error of every call matches exactly one of these two with errors.Is.
// The exceptions are a DrainError, and an error that Lead passes on from its work.
var (
	// ErrRefused means that the call had no effect.
	ErrRefused = errors.New("refused")
	// ErrUnknown means that the call may have taken effect, or may still do so.
	ErrUnknown = errors.New("outcome unknown")
)

// Why a call failed. If its context ended, the error matches the context's
// error instead.
var (
	ErrHeld        = errors.New("held by another client")
	ErrTimedOut    = errors.New("the wait timed out")
	ErrNotHeld     = errors.New("not held")
	ErrDeadlock    = errors.New("waiting would deadlock")
	ErrInvalid     = errors.New("invalid argument")
	ErrDenied      = errors.New("permission denied")
	ErrBusy        = errors.New("a limit was reached")
	ErrUnavailable = errors.New("unavailable")
	ErrClosed      = errors.New("the coordinator is closed")

	errNotPossible = errors.New("not possible")
)

// Why the context of a HeldLock ended. Each also matches ErrNotHeld.
var (
	ErrReleased = fmt.Errorf("%w: released", ErrNotHeld)
	// ErrExpired means that the lease was not renewed in time, or has reached HoldAtMost.
	ErrExpired = fmt.Errorf("%w: the lease expired", ErrNotHeld)
	// ErrRevoked means that an administrator revoked the lock, or made its
	// agent leave the cluster.
	ErrRevoked = fmt.Errorf("%w: revoked", ErrNotHeld)
)

// Error is the type of the errors that calls return.
type Error struct {
	Op      string    // "acquire", "renew", ...
	Key     string    // empty if the call has none
	Reason  error     // one of this package's errors, or a context's
	Detail  string    // the agent's explanation, or the network error
	Holder  *LockInfo // the client that holds the lock, if the agent named it
	Unknown bool      // the call may have taken effect
}

func (e *Error) Error() string {
	text := "cachalot: " + e.Op
	if e.Key != "" {
		text += fmt.Sprintf(" %q", e.Key)
	}
	text += ": " + e.Reason.Error()
	if e.Detail != "" {
		text += ": " + e.Detail
	}
	if e.Unknown {
		text += " (it may have taken effect)"
	}
	return text
}

// Unwrap returns e.Reason.
func (e *Error) Unwrap() error { return e.Reason }

// Is reports whether target is the one of ErrRefused and ErrUnknown that applies.
func (e *Error) Is(target error) bool {
	if e.Unknown {
		return target == ErrUnknown
	}
	return target == ErrRefused
}

// of returns e as the result of a call. A nil *Error becomes a nil error.
func (e *Error) of(op, key string) error {
	if e == nil {
		return nil
	}
	named := *e
	named.Op, named.Key = op, key
	return &named
}

// Outcomes that no agent sends.
const (
	outcomeUntrusted     = "untrusted"
	outcomeMisconfigured = "misconfigured"
)

var reasonOfOutcome = map[string]error{
	"held":               ErrHeld,
	"timed-out":          ErrTimedOut,
	"not-held":           ErrNotHeld,
	"deadlock":           ErrDeadlock,
	"refused":            errNotPossible,
	"busy":               ErrBusy,
	"closed":             ErrClosed,
	outcomeUntrusted:     ErrDenied,
	outcomeMisconfigured: ErrInvalid,
}

// toError returns the error that a failure stands for.
func toError(reply *wire.Reply) *Error {
	err := &Error{Reason: reasonOfOutcome[reply.Outcome], Detail: wire.Printable(reply.Text), Unknown: reply.IsUnknown()}
	switch {
	case err.Reason != nil:
	case reply.Status == http.StatusForbidden:
		err.Reason = ErrDenied
	case reply.IsTransient():
		err.Reason = ErrUnavailable
	default:
		err.Reason = ErrInvalid
	}
	if reply.Obstacle.Item != nil {
		holder := toLockInfo(reply.Obstacle.Item)
		err.Holder = &holder
		if err.Reason == ErrHeld || err.Reason == ErrTimedOut {
			err.Detail = fmt.Sprintf("owner %q at agent %q, token %v", holder.Owner, holder.Agent, holder.Token)
		}
	}
	return err
}

const panicDetail = "the package has panicked in another call; create a new Coordinator"

func afterPanic(isUnknown bool) *Error {
	return &Error{Reason: ErrClosed, Detail: panicDetail, Unknown: isUnknown}
}

func failure(reason error, format string, arguments ...any) *Error {
	return &Error{Reason: reason, Detail: fmt.Sprintf(format, arguments...)}
}
