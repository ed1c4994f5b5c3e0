package wire

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
)

// Decode reads one line of a stream.
func Decode(line []byte) (Response, error) {
	if response, ok := decodeSuccess(line); ok {
		return response, nil
	}
	var response Response
	if err := json.Unmarshal(line, &response); err != nil {
		return response, err
	}
	if response.Body == nil {
		return response, errors.New("it has no body")
	}
	if response.Body.Status = response.Status; response.Body.Details == nil {
		response.Body.Details = Success.Details
	}
	return response, nil
}

// decodeSuccess reads the usual reply to an acquire, a release or a renew-many,
// exactly as an agent writes it, at a fraction of the cost of encoding/json. It
// refuses anything else.
func decodeSuccess(line []byte) (Response, bool) {
	s := scanner{rest: line, ok: true}
	s.require(`{"id":`)
	response := Response{ID: s.number(), Status: http.StatusOK, Body: Success}
	s.require(`,"status":200,"body":{"outcome":"ok"`)
	if s.take(`,"key":`) {
		response.Body = copyOfSuccess()
		s.grant(response.Body)
	} else if s.take(`,"locks":[`) {
		response.Body = copyOfSuccess()
		response.Body.Locks = s.renewals()
	}
	s.require("}}")
	return response, s.ok && len(s.rest) == 0
}

func copyOfSuccess() *Reply {
	reply := *Success
	return &reply
}

// scanner takes tokens from the start of a line. Its results count only while ok.
type scanner struct {
	rest []byte
	ok   bool
}

func (s *scanner) grant(reply *Reply) {
	reply.Key = s.text()
	s.validity(&reply.Result)
	s.require(`,"portable":true`)
	reply.Portable, reply.OrdersWrites = true, s.take(`,"orders_writes":true`)
	if s.take(`,"values":[`) {
		reply.Values = []string{s.text()}
		s.require("]")
	}
}

func (s *scanner) renewals() []Item {
	const start = `{"outcome":"ok"`
	items := make([]Item, 0, bytes.Count(s.rest, []byte(start)))
	for more := true; more && s.ok; more = s.take(",") {
		s.require(start)
		items = append(items, Item{Result: Success.Result})
		s.validity(&items[len(items)-1].Result)
		s.require("}")
	}
	s.require("]")
	return items
}

func (s *scanner) validity(item *Result) {
	if s.take(`,"token":"`) {
		item.Token = s.number()
		s.require(`"`)
	}
	s.require(`,"valid_ms":`)
	item.ValidMs = s.number()
}

func (s *scanner) take(token string) bool {
	if len(s.rest) < len(token) || string(s.rest[:len(token)]) != token {
		return false
	}
	s.rest = s.rest[len(token):]
	return true
}

func (s *scanner) require(token string) { s.ok = s.take(token) && s.ok }

// number takes a positive integer.
func (s *scanner) number() int64 {
	const digitsMax = 19
	var value uint64
	size := 0
	for ; size < len(s.rest) && s.rest[size] >= '0' && s.rest[size] <= '9'; size++ {
		value = 10*value + uint64(s.rest[size]-'0')
	}
	s.ok = s.ok && size > 0 && size <= digitsMax && s.rest[0] != '0' && int64(value) > 0
	s.rest = s.rest[size:]
	return int64(value)
}

// text takes a string of printable ASCII without escapes.
func (s *scanner) text() string {
	s.require(`"`)
	size := 0
	for size < len(s.rest) && isPlain(s.rest[size]) {
		size++
	}
	text := string(s.rest[:size])
	s.rest = s.rest[size:]
	s.require(`"`)
	return text
}
