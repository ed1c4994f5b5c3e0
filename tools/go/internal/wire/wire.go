// Package wire has the messages of tools/agent/http/openapi.yaml.
package wire

import (
	"encoding/json"
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"
)

// Split returns the values of a field and of its "_base64" companion.
func Split(text string) (string, []byte) {
	if utf8.ValidString(text) {
		return text, nil
	}
	return "", []byte(text)
}

// Join is the inverse of Split.
func Join(plain string, exact []byte) string {
	if exact != nil {
		return string(exact)
	}
	return plain
}

// Printable escapes what could forge a line of a log.
func Printable(text string) string {
	var escaped []byte
	for _, each := range text {
		if strconv.IsPrint(each) {
			escaped = utf8.AppendRune(escaped, each)
		} else {
			quoted := strconv.QuoteRuneToASCII(each)
			escaped = append(escaped, quoted[1:len(quoted)-1]...)
		}
	}
	return string(escaped)
}

// Duration rounds up to milliseconds, so that a short wait does not become none.
func Duration(d time.Duration) string {
	count := d.Milliseconds()
	if d%time.Millisecond > 0 {
		count++
	}
	var digits [20]byte
	return string(strconv.AppendInt(digits[:0], count, 10)) + "ms"
}

// Name names a lock, and with a token one of its grants.
type Name struct {
	Key       string `json:"key,omitempty"`
	KeyBase64 []byte `json:"key_base64,omitempty"`
	Token     int64  `json:"token,string,omitempty"`
}

// NameOf returns the Name for any bytes.
func NameOf(key string, token int64) Name {
	name := Name{Token: token}
	name.Key, name.KeyBase64 = Split(key)
	return name
}

// ExactKey returns the bytes of the key.
func (n *Name) ExactKey() string { return Join(n.Key, n.KeyBase64) }

// Demand says how a lock is held.
type Demand struct {
	Mode    string `json:"mode,omitempty"`
	Permits int    `json:"permits,omitempty"`
	Takes   int    `json:"takes,omitempty"`
}

// Key is one of the keys of an acquire.
type Key struct {
	Name
	Demand
}

// Who identifies a client.
type Who struct {
	Secret      string `json:"secret,omitempty"`
	FirstCaller string `json:"first_caller,omitempty"`
}

// Claim has the fields that all copies of an acquire share.
type Claim struct {
	Name
	Options
}

// Options is the part of a claim that only an acquire and its cancellation send.
type Options struct {
	Demand
	Also        []Key    `json:"also,omitempty"`
	Owner       string   `json:"owner,omitempty"`
	OwnerBase64 []byte   `json:"owner_base64,omitempty"`
	Holding     []string `json:"holding,omitempty"`
	Delay       string   `json:"delay,omitempty"`
}

// Renewal is one lock of a renew-many. Without a TTL it is only checked.
type Renewal struct {
	Name
	TTL string `json:"ttl,omitempty"`
}

// Changes is what a renew-shared attaches and detaches.
type Changes struct {
	Attach    []string `json:"attach,omitempty"`
	Detach    []string `json:"detach,omitempty"`
	IsPartial bool     `json:"partial,omitempty"`
}

// Body has the fields of all requests. A new one also needs a line in encode.go.
// Every call contains a Body, so the parts that most requests lack may be nil.
type Body struct {
	Name
	*Options
	Who
	*Changes
	TTL            string `json:"ttl,omitempty"`
	Wait           string `json:"wait,omitempty"`
	IdempotencyKey string `json:"idempotency_key,omitempty"`
	Binds          bool   `json:"release_on_disconnect,omitempty"`
	IsLost         bool   `json:"lost,omitempty"`
	*Extras
}

// Extras has the fields that neither an acquire nor a plain release sends.
type Extras struct {
	Locks      []Renewal `json:"locks,omitempty"`
	Heir       []byte    `json:"heir_base64,omitempty"`
	Value      *[]byte   `json:"value_base64,omitempty"`
	Stays      bool      `json:"stays,omitempty"`
	Number     int64     `json:"number,omitempty"`
	Reason     []byte    `json:"reason_base64,omitempty"`
	Prefix     *[]byte   `json:"prefix_base64,omitempty"`
	After      []byte    `json:"after_base64,omitempty"`
	AfterToken int64     `json:"after_token,string,omitempty"`
	Cursor     string    `json:"cursor,omitempty"`
	NewSecret  string    `json:"new_secret,omitempty"`
	ID         int64     `json:"id,omitempty"` // of the request to withdraw
}

// BodyOf returns a body that names a lock.
func BodyOf(name Name, who Who) Body { return Body{Name: name, Who: who} }

// Complete returns a copy whose Options and Extras can be read.
func (b Body) Complete() *Body {
	if b.Options == nil {
		b.Options = new(Options)
	}
	if b.Extras == nil {
		b.Extras = new(Extras)
	}
	return &b
}

// Bytes is for a field that must be sent even if it is empty.
func Bytes(text string) *[]byte {
	bytes := append([]byte{}, text...)
	return &bytes
}

// Request is one line of a stream.
type Request struct {
	ID    int64  `json:"id"`
	Route string `json:"route"`
	Body  *Body  `json:"body"`
	// IsFirstCaller says that the connection's caller is Body.FirstCaller. The
	// agent assumes that, so the line omits the field.
	IsFirstCaller bool `json:"-"`
}

// MustRelease tells a holder to stop.
type MustRelease struct {
	Reason     string `json:"reason"`
	Text       string `json:"text"`
	TextBase64 []byte `json:"text_base64"`
}

// Result is the outcome of a request, or of one lease in a batch.
type Result struct {
	Name
	Outcome     string       `json:"outcome"`
	Text        string       `json:"text"`
	ValidMs     int64        `json:"valid_ms"`
	MustRelease *MustRelease `json:"must_release"`
}

// Item has the fields of a lease's result, a lock, a waiter, an event and a member.
type Item struct {
	Result
	Demand
	Owner         string `json:"owner"`
	OwnerBase64   []byte `json:"owner_base64"`
	Value         string `json:"value"`
	ValueBase64   []byte `json:"value_base64"`
	Reason        string `json:"reason"`
	ReasonBase64  []byte `json:"reason_base64"`
	Revoked       string `json:"revoked"`
	RevokedBase64 []byte `json:"revoked_base64"`
	RemainingMs   int64  `json:"lease_remaining_ms"`
	Event         string `json:"event"`
	Address       string `json:"address"`
	State         string `json:"state"`
	Role          string `json:"role"`

	// The name of a member, of which an item has one.
	MemberName string `json:"name"`
	Holder     string `json:"holder"`
	Waiter     string `json:"waiter"`
	Member     string `json:"member"`
}

// Agent returns the name of the item's member.
func (i *Item) Agent() string { return i.MemberName + i.Holder + i.Waiter + i.Member }

// Obstacle is the holder that an error names.
type Obstacle struct{ *Item }

// UnmarshalJSON ignores the string that a revocation has in the same field.
func (o *Obstacle) UnmarshalJSON(data []byte) error {
	if data[0] != '{' {
		return nil
	}
	o.Item = new(Item)
	return json.Unmarshal(data, o.Item)
}

// Reply has the fields of all responses. With Status 0 it says why there is none.
type Reply struct {
	Status int `json:"-"`
	Result
	Effect       string   `json:"effect"`
	Obstacle     Obstacle `json:"holder"`
	Portable     bool     `json:"portable"`
	OrdersWrites bool     `json:"orders_writes"`
	Values       []string `json:"values"`
	Locks        []Item   `json:"locks"`
	*Details              // never nil
}

// Details has the fields that the usual grant lacks. All such grants share one
// empty Details, which keeps them small.
type Details struct {
	ValuesBase64 [][]byte `json:"values_base64"`
	Value        string   `json:"value"`
	ValueBase64  []byte   `json:"value_base64"`
	Missing      []Item   `json:"missing"`
	Notices      []Item   `json:"notices"`
	Waiters      []Item   `json:"waiters"`
	Events       []Item   `json:"events"`
	Members      []Item   `json:"members"`
	More         bool     `json:"more"`
	Missed       bool     `json:"missed"`
	Cursor       string   `json:"cursor"`

	MemberName  string   `json:"name"`
	ID          string   `json:"id"`
	Cluster     string   `json:"cluster"`
	ClusterName string   `json:"cluster_name"`
	Ready       bool     `json:"ready"`
	Caller      string   `json:"caller"`
	Scopes      []string `json:"scopes"`
}

// NewReply returns a reply with only a status, to which the caller adds fields.
func NewReply(status int) *Reply { return &Reply{Status: status, Details: new(Details)} }

// List returns the items of an optional list.
func List[T any](items *[]T) []T {
	if items == nil {
		return nil
	}
	return *items
}

// Response is one line of a stream.
type Response struct {
	ID     int64  `json:"id"`
	Status int    `json:"status"`
	Body   *Reply `json:"body"`
}

// Success is a success without fields. Nothing modifies a reply that it is given, so all can share it.
var Success = OK()

// OK returns a new success, to which the caller adds fields.
func OK() *Reply {
	return &Reply{Status: http.StatusOK, Result: Result{Outcome: "ok"}, Details: new(Details)}
}

// Failure returns a reply that no agent has sent, or else with a status a refusal.
func Failure(status int, outcome, text string) *Reply {
	return &Reply{Status: status, Effect: "refused", Result: Result{Outcome: outcome, Text: text}, Details: Success.Details}
}

// Unknown returns a failure after which the request may have taken effect.
func Unknown(text string) *Reply {
	return &Reply{Effect: "unknown", Result: Result{Outcome: "unavailable", Text: text}, Details: Success.Details}
}

// IsOK reports success.
func (r *Reply) IsOK() bool { return r.Status == http.StatusOK }

// IsUnknown reports whether the request may have taken effect although it failed.
func (r *Reply) IsUnknown() bool { return r.Effect == "unknown" }

// IsTransient reports whether a retry, here or at another agent, may succeed.
func (r *Reply) IsTransient() bool {
	return r.Status == 0 || r.Status == http.StatusRequestTimeout ||
		r.Status == http.StatusTooManyRequests || r.Status >= http.StatusInternalServerError
}

// ExactValues returns the values of a grant.
func (r *Reply) ExactValues() []string {
	if r.ValuesBase64 == nil {
		return r.Values
	}
	values := make([]string, len(r.ValuesBase64))
	for i, value := range r.ValuesBase64 {
		values[i] = string(value)
	}
	return values
}
