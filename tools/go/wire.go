package cachalot

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// The messages of tools/http/openapi.yaml.

const (
	pathAcquire = "/v1/acquire"
	pathCheck   = "/v1/check"
	pathLocks   = "/v1/locks"
	pathRelease = "/v1/release"
	pathRenew   = "/v1/renew"
	pathStatus  = "/v1/status"
	pathValue   = "/v1/value"
)

// object is the body of a request.
type object map[string]any

// withText adds a field that may hold any bytes.
func (o object) withText(name, text string) object {
	o[name] = strings.ToValidUTF8(text, "?")
	if !utf8.ValidString(text) {
		o[name+"_base64"] = []byte(text)
	}
	return o
}

func (o object) withDemand(mode Mode, permits, takes int) object {
	if mode != "" {
		o["mode"] = mode
	}
	if permits != 0 {
		o["permits"] = permits
	}
	if takes != 0 {
		o["takes"] = takes
	}
	return o
}

// textOf returns a field's bytes, given the field and its "_base64" companion.
func textOf(plain string, exact []byte) string {
	if exact != nil {
		return string(exact)
	}
	return plain
}

// milliseconds rounds up, so that a short wait does not become none.
func milliseconds(d time.Duration) string {
	count := d.Milliseconds()
	if d%time.Millisecond > 0 {
		count++
	}
	return strconv.FormatInt(count, 10) + "ms"
}

// reply has the fields of all responses.
type reply struct {
	path string        // of the request
	sent time.Duration // the boot time before the request was written

	isReady bool // of a status: the agent can grant locks

	Outcome      string     `json:"outcome"`
	Effect       string     `json:"effect"`
	Text         string     `json:"text"`
	Token        Token      `json:"token,string"`
	ValidMs      int64      `json:"valid_ms"`
	Portable     bool       `json:"portable"`
	Values       []string   `json:"values"`
	ValuesBase64 [][]byte   `json:"values_base64"`
	Holder       *wireLock  `json:"holder"`
	Locks        []wireLock `json:"locks"`
	More         bool       `json:"more"`
	MustRelease  *struct {
		Text string `json:"text"`
	} `json:"must_release"`
}

type wireLock struct {
	Key         string `json:"key"`
	KeyBase64   []byte `json:"key_base64"`
	Token       Token  `json:"token,string"`
	Owner       string `json:"owner"`
	OwnerBase64 []byte `json:"owner_base64"`
	Holder      string `json:"holder"` // in a list
	Name        string `json:"name"`   // in an error
	RemainingMs int64  `json:"lease_remaining_ms"`
}

func (w *wireLock) info() LockInfo {
	return LockInfo{
		Key:       textOf(w.Key, w.KeyBase64),
		Token:     w.Token,
		Owner:     textOf(w.Owner, w.OwnerBase64),
		Agent:     w.Holder + w.Name,
		Remaining: time.Duration(w.RemainingMs) * time.Millisecond,
	}
}

func decodeStatus(body []byte, r *reply) error {
	var status struct {
		Joined     bool `json:"joined"`
		HasLeader  bool `json:"has_leader"`
		HasSession bool `json:"has_session"`
	}
	err := json.Unmarshal(body, &status)
	r.isReady = status.Joined && status.HasLeader && status.HasSession
	return err
}

func (r *reply) values() []string {
	values := append([]string(nil), r.Values...)
	for i := range values {
		if i < len(r.ValuesBase64) {
			values[i] = textOf(values[i], r.ValuesBase64[i])
		}
	}
	return values
}

var reasonOfOutcome = map[string]error{
	"held":      ErrHeld,
	"timed-out": ErrTimedOut,
	"not-held":  ErrNotHeld,
	"deadlock":  ErrDeadlock,
}

// decode returns either the reply or the error that a response stands for.
func decode(path string, status int, body []byte) (*reply, *Error) {
	r := &reply{path: path}
	var malformed error
	if path == pathStatus && status == http.StatusOK {
		malformed = decodeStatus(body, r)
	} else {
		malformed = json.Unmarshal(body, r)
	}
	if malformed != nil {
		detail := fmt.Sprintf("malformed response with status %d: %v", status, malformed)
		return nil, &Error{Reason: ErrUnavailable, Detail: detail, Unknown: true}
	}
	if status == http.StatusOK {
		return r, nil
	}
	err := &Error{Detail: r.Text, Unknown: r.Effect != "refused"}
	switch {
	case status == http.StatusConflict:
		if err.Reason = reasonOfOutcome[r.Outcome]; err.Reason == nil {
			err.Reason = errNotPossible
		}
	case status == http.StatusForbidden:
		err.Reason = ErrDenied
	case status == http.StatusTooManyRequests:
		err.Reason = ErrBusy
	case status == http.StatusRequestTimeout || status >= 500 || err.Unknown:
		err.Reason = ErrUnavailable
	default:
		err.Reason = ErrInvalid
	}
	if r.Holder != nil {
		holder := r.Holder.info()
		holder.Token = r.Token
		err.Holder = &holder
		if err.Reason == ErrHeld || err.Reason == ErrTimedOut {
			err.Detail = fmt.Sprintf("owner %q at agent %q, token %v", holder.Owner, holder.Agent, holder.Token)
		}
	}
	return nil, err
}
