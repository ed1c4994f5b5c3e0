package holder

import (
	"strconv"

	"example.com/cachalot/internal/wire"
)

const (
	attachMax = 512
	detachMax = 1024
)

type tokens map[int64]struct{}

// moveTo moves at most count tokens, and returns them as they are sent.
func (from tokens) moveTo(to tokens, count int) []string {
	var moved []string
	for token := range from {
		if len(moved) == count {
			break
		}
		delete(from, token)
		to[token] = struct{}{}
		moved = append(moved, strconv.FormatInt(token, 10))
	}
	return moved
}

// attachments has what the cluster has yet to be told of a shared lease. Each
// change is repeated until a renewal that has carried it is answered.
type attachments struct {
	number                                 int64
	attach, detach, attachSent, detachSent tokens
}

func newAttachments() attachments { return attachments{0, tokens{}, tokens{}, tokens{}, tokens{}} }

func (a *attachments) add(token int64) { a.attach[token] = struct{}{} }

func (a *attachments) remove(token int64) {
	delete(a.attach, token)
	delete(a.attachSent, token)
	a.detach[token] = struct{}{}
}

// isUrgent reports whether the next renewal should not wait until it is due.
func (a *attachments) isUrgent() bool { return len(a.attach) > 0 || len(a.detach) >= detachMax }

// send completes the next renewal, which replaces one that is unanswered.
func (a *attachments) send(body *wire.Body) {
	a.attachSent.moveTo(a.attach, attachMax)
	a.detachSent.moveTo(a.detach, detachMax)
	a.number++
	body.Number = a.number
	body.Changes = &wire.Changes{Detach: a.detach.moveTo(a.detachSent, detachMax)}
	if body.IsPartial = len(a.detach) > 0; !body.IsPartial {
		body.Attach = a.attach.moveTo(a.attachSent, attachMax)
	}
}

// confirm takes the answer, and returns the locks that are now attached.
func (a *attachments) confirm(isRenewed bool) tokens {
	a.detachSent = tokens{}
	if !isRenewed {
		return nil
	}
	confirmed := a.attachSent
	a.attachSent = tokens{}
	return confirmed
}
