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

// list returns at most count tokens, also as they are sent.
func (t tokens) list(count int) (listed []int64, texts []string) {
	for token := range t {
		if len(listed) == count {
			break
		}
		listed, texts = append(listed, token), append(texts, strconv.FormatInt(token, 10))
	}
	return listed, texts
}

// attachments has the changes of a shared lease that the cluster has yet to
// confirm. No token is in both sets.
type attachments struct {
	number             int64
	attach, detach     tokens
	attached, detached []int64 // by the latest renewal
}

func (a *attachments) remove(token int64) {
	delete(a.attach, token)
	a.detach[token] = struct{}{}
}

// isPartial reports whether the detachments need more than one request.
func (a *attachments) isPartial() bool { return len(a.detach) > detachMax }

// send completes the next renewal.
func (a *attachments) send(body *wire.Body) {
	a.number++
	body.Extras, body.Changes = &wire.Extras{Number: a.number}, &wire.Changes{IsPartial: a.isPartial()}
	if a.detached, body.Detach = a.detach.list(detachMax); !body.IsPartial {
		a.attached, body.Attach = a.attach.list(attachMax)
	}
}
