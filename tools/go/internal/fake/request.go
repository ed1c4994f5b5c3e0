package fake

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"example.com/cachalot/internal/wire"
)

const (
	whoFields   = " secret first_caller "
	claimFields = "key mode permits takes also idempotency_key" + whoFields
	lockFields  = "key token" + whoFields
)

// The routes that the agent serves, with the fields that it knows.
var routes = map[string]string{
	"hello":      "",
	"members":    "",
	"acquire":    claimFields + "ttl release_on_disconnect wait owner holding delay",
	"cancel":     claimFields,
	"renew":      lockFields + "ttl release_on_disconnect new_secret",
	"renew-many": whoFields + "locks release_on_disconnect",
	"notices":    whoFields + "wait",
	"release":    lockFields + "heir lost",
	"detach":     lockFields,
	"value":      lockFields + "value stays",
	"verify":     "key token",
	"revoke":     "key token reason",
	"lock":       "key",
	"locks":      "prefix",
	"events":     "key prefix cursor wait",
	"withdraw":   "id",
}

// The same for the objects in a list.
var lists = map[string]string{"also": "key mode permits takes", "locks": "key token ttl"}

func refusal(outcome, text string) *wire.Reply {
	return wire.Failure(http.StatusConflict, outcome, text)
}

func invalid(format string, arguments ...any) *wire.Reply {
	return wire.Failure(http.StatusBadRequest, "invalid", fmt.Sprintf(format, arguments...))
}

// duration reads an optional field.
func duration(text string) time.Duration {
	d, _ := time.ParseDuration(text)
	return d
}

func isKey(key string) bool { return key != "" && len(key) <= 1024 }

// check returns the refusal of a request that is invalid or not served, or nil.
func check(route string, body *wire.Body) *wire.Reply {
	known, isServed := routes[route]
	if !isServed {
		return invalid("the test double has no route %q; use a real agent", route)
	}
	var fields map[string]any
	text, err := json.Marshal(body)
	if err == nil {
		err = json.Unmarshal(text, &fields)
	}
	switch unknown := findUnknown(fields, known); {
	case err != nil:
		return invalid("the request cannot be encoded: %v", err)
	case unknown != "":
		return invalid("the test double has no field %q; use a real agent", unknown)
	case strings.HasPrefix(known, "key") && body.Prefix == nil && !isKey(body.ExactKey()):
		return invalid("a key must have 1 to 1024 bytes")
	case len(wire.List(body.Prefix)) > 1024:
		return invalid("a prefix has at most 1024 bytes")
	case len(wire.Join(body.Owner, body.OwnerBase64)) > 64 || len(body.Heir) > 64:
		return invalid("an owner has at most 64 bytes")
	case len(wire.List(body.Value)) > 4096:
		return invalid("a value has at most 4096 bytes")
	case route == "revoke" && (len(body.Reason) == 0 || len(body.Reason) > 256):
		return invalid("a reason must have 1 to 256 bytes")
	case len(body.Also) > 15 || len(body.Holding) > 16:
		return invalid("a request has at most 16 keys, and names at most 16 held locks")
	case duration(body.Delay) < 0 || duration(body.Delay) > time.Minute:
		return invalid("a delay must be from 0 to 1m")
	}
	return nil
}

func findUnknown(fields map[string]any, known string) string {
	for name, value := range fields {
		if !contains(strings.Fields(known), strings.TrimSuffix(name, "_base64")) {
			return name
		}
		items, _ := value.([]any)
		for _, item := range items {
			object, _ := item.(map[string]any)
			if unknown := findUnknown(object, lists[name]); unknown != "" {
				return unknown
			}
		}
	}
	return ""
}

// readClaim returns the claim of an acquire, or its refusal.
func readClaim(body *wire.Body) (*claim, *wire.Reply) {
	c := &claim{body: body, secret: body.Secret, owner: wire.Join(body.Owner, body.OwnerBase64), demands: map[string]wire.Demand{}}
	for _, each := range append([]wire.Key{{Name: body.Name, Demand: body.Demand}}, body.Also...) {
		key, demand := each.ExactKey(), each.Demand
		if demand.Mode = strings.ToLower(demand.Mode); demand.Mode == "" {
			demand.Mode = "exclusive"
		}
		if demand.Permits > 0 && demand.Takes == 0 {
			demand.Takes = 1
		}
		switch {
		case !isKey(key) || contains(c.keys, key):
			return nil, invalid("each key must have 1 to 1024 bytes, and be listed once")
		case modes[demand.Mode].bit == 0:
			return nil, invalid("the mode %q is unknown", demand.Mode)
		case demand.Takes < 0 || demand.Takes > demand.Permits || demand.Permits > 65535:
			return nil, invalid("a semaphore has up to 65535 permits, and a grant takes from one to all of them")
		case demand.Permits > 0 && demand.Mode != "exclusive":
			return nil, invalid("a mode does not apply to a semaphore")
		}
		c.keys, c.demands[key] = append(c.keys, key), demand
	}
	return c, nil
}
