package tests

import (
	"testing"

	"example.com/cachalot/internal/fake"
	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

func askDouble(route string, bodies ...wire.Body) (replies []*wire.Reply) {
	agent := fake.NewAgent(&holder.Timers{}, func(_ int64, reply *wire.Reply) { replies = append(replies, reply) })
	for i := range bodies {
		agent.Send([]wire.Request{{Route: route, Body: &bodies[i]}})
	}
	return replies
}

var plainAcquire = wire.Body{Name: wire.NameOf("job", 0), TTL: "1s", IdempotencyKey: "1"}

func TestTheDoubleRefusesRoutesAndFieldsThatItDoesNotKnow(t *testing.T) {
	outer, inner := plainAcquire, plainAcquire
	outer.Extras, inner.Options = &wire.Extras{Number: 1}, &wire.Options{Also: []wire.Key{{Name: wire.NameOf("other", 7)}}}
	expect(t, askDouble("renew-shared", wire.Body{})[0].Outcome, "invalid")
	expect(t, askDouble("acquire", outer)[0].Outcome, "invalid")
	expect(t, askDouble("acquire", inner)[0].Outcome, "invalid")
}

func TestTheDoubleGivesARepeatedAcquireItsGrant(t *testing.T) {
	replies := askDouble("acquire", plainAcquire, plainAcquire)
	expect(t, replies[1].Outcome, "ok")
	expect(t, replies[1].Token, replies[0].Token)
}
