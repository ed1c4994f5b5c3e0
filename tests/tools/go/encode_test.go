package tests

import (
	"encoding/json"
	"math/rand"
	"reflect"
	"strings"
	"testing"

	"example.com/cachalot/internal/wire"
)

// fill sets about half of all fields. It finds them by reflection, so it also sets one that the encoder lacks.
func fill(value reflect.Value, random *rand.Rand) {
	switch value.Kind() {
	case reflect.Struct:
		for i := 0; i < value.NumField(); i++ {
			if random.Intn(2) == 0 {
				fill(value.Field(i), random)
			}
		}
	case reflect.Pointer:
		value.Set(reflect.New(value.Type().Elem()))
		fill(value.Elem(), random)
	case reflect.Slice:
		value.Set(reflect.MakeSlice(value.Type(), random.Intn(4), 3))
		for i := 0; i < value.Len(); i++ {
			fill(value.Index(i), random)
		}
	case reflect.String:
		pieces := []string{"a", " ", "{", "[", "<", `"`, `\`, "\n", "é", "\u2028", string([]byte{byte(random.Int())})}
		for left := random.Intn(4); left > 0; left-- {
			value.SetString(value.String() + pieces[random.Intn(len(pieces))])
		}
	case reflect.Bool:
		value.SetBool(true)
	case reflect.Uint8:
		value.SetUint(random.Uint64())
	default:
		value.SetInt(int64(random.Uint64()) >> random.Intn(64))
	}
}

func TestAppendLineAgreesWithEncodingJSON(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	for id := int64(1); id <= 5000; id++ {
		request := wire.Request{ID: id, Route: "acquire", Body: &wire.Body{}}
		if id > 1 {
			fill(reflect.ValueOf(request.Body).Elem(), random)
		}
		var want strings.Builder
		encoder := json.NewEncoder(&want)
		encoder.SetEscapeHTML(false)
		must(t, encoder.Encode(request))
		expect(t, string(wire.AppendLine([]byte("earlier\n"), request)), "earlier\n"+want.String())
	}
}

func TestALineOmitsOnlyAFirstCallerThatTheAgentAssumes(t *testing.T) {
	request := wire.Request{ID: 1, Route: "release", Body: &wire.Body{Who: wire.Who{FirstCaller: "user:ann"}}}
	expect(t, strings.Contains(string(wire.AppendLine(nil, request)), "user:ann"), true)
	request.IsFirstCaller = true
	expect(t, strings.Contains(string(wire.AppendLine(nil, request)), "user:ann"), false)
}
