package wire

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"strconv"
)

// AppendLine appends a request as one line of a stream. It writes what
// encoding/json would, without visiting each empty field by reflection.
func AppendLine(buffer []byte, request Request) []byte {
	e := encoder{append(buffer, '{')}
	e.number("id", request.ID)
	e.text("route", request.Route)
	e.open("body", '{')
	e.body(request.Body, request.IsFirstCaller)
	return append(e.buffer, "}}\n"...)
}

// encoder appends the fields of an object, and omits those that are empty.
type encoder struct{ buffer []byte }

func (e *encoder) body(b *Body, isFirstCaller bool) {
	e.name(&b.Name)
	if b.Options != nil {
		e.options(b.Options)
	}
	e.text("secret", b.Secret)
	if !isFirstCaller {
		e.text("first_caller", b.FirstCaller)
	}
	if b.Changes != nil {
		e.texts("attach", b.Attach)
		e.texts("detach", b.Detach)
		e.flag("partial", b.IsPartial)
	}
	e.text("ttl", b.TTL)
	e.text("wait", b.Wait)
	e.text("idempotency_key", b.IdempotencyKey)
	e.flag("release_on_disconnect", b.Binds)
	e.flag("lost", b.IsLost)
	if b.Extras != nil {
		e.extras(b.Extras)
	}
}

func (e *encoder) extras(b *Extras) {
	e.objects("locks", len(b.Locks), func(i int) {
		e.name(&b.Locks[i].Name)
		e.text("ttl", b.Locks[i].TTL)
	})
	e.bytes("heir_base64", b.Heir)
	e.optionalBytes("value_base64", b.Value)
	e.flag("stays", b.Stays)
	e.number("number", b.Number)
	e.bytes("reason_base64", b.Reason)
	e.optionalBytes("prefix_base64", b.Prefix)
	e.bytes("after_base64", b.After)
	e.token("after_token", b.AfterToken)
	e.text("cursor", b.Cursor)
	e.text("new_secret", b.NewSecret)
	e.number("id", b.ID)
}

func (e *encoder) options(c *Options) {
	e.demand(&c.Demand)
	e.objects("also", len(c.Also), func(i int) {
		e.name(&c.Also[i].Name)
		e.demand(&c.Also[i].Demand)
	})
	e.text("owner", c.Owner)
	e.bytes("owner_base64", c.OwnerBase64)
	e.texts("holding", c.Holding)
	e.text("delay", c.Delay)
}

func (e *encoder) name(n *Name) {
	e.text("key", n.Key)
	e.bytes("key_base64", n.KeyBase64)
	e.token("token", n.Token)
}

func (e *encoder) demand(d *Demand) {
	e.text("mode", d.Mode)
	e.number("permits", int64(d.Permits))
	e.number("takes", int64(d.Takes))
}

func (e *encoder) text(name, value string) {
	if value != "" {
		e.buffer = appendString(e.field(name), value)
	}
}

func (e *encoder) number(name string, value int64) {
	if value != 0 {
		e.buffer = strconv.AppendInt(e.field(name), value, 10)
	}
}

func (e *encoder) token(name string, value int64) {
	if value != 0 {
		e.open(name, '"')
		e.buffer = append(strconv.AppendInt(e.buffer, value, 10), '"')
	}
}

func (e *encoder) flag(name string, value bool) {
	if value {
		e.buffer = append(e.field(name), "true"...)
	}
}

func (e *encoder) bytes(name string, value []byte) {
	if len(value) > 0 {
		e.optionalBytes(name, &value)
	}
}

func (e *encoder) optionalBytes(name string, value *[]byte) {
	if value != nil {
		e.buffer = appendString(e.field(name), base64.StdEncoding.EncodeToString(*value))
	}
}

func (e *encoder) texts(name string, values []string) {
	if len(values) == 0 {
		return
	}
	e.open(name, '[')
	for _, value := range values {
		e.buffer = appendString(e.next(), value)
	}
	e.buffer = append(e.buffer, ']')
}

func (e *encoder) objects(name string, count int, appendFields func(index int)) {
	if count == 0 {
		return
	}
	e.open(name, '[')
	for i := 0; i < count; i++ {
		e.buffer = append(e.next(), '{')
		appendFields(i)
		e.buffer = append(e.buffer, '}')
	}
	e.buffer = append(e.buffer, ']')
}

func (e *encoder) open(name string, delimiter byte) { e.buffer = append(e.field(name), delimiter) }

// field returns the buffer, ready for the value of a field.
func (e *encoder) field(name string) []byte {
	return append(append(append(e.next(), '"'), name...), `":`...)
}

// next returns the buffer, ready for another field or element.
func (e *encoder) next() []byte {
	if last := e.buffer[len(e.buffer)-1]; last == '{' || last == '[' {
		return e.buffer
	}
	return append(e.buffer, ',')
}

// appendString leaves escapes to encoding/json.
func appendString(buffer []byte, text string) []byte {
	for i := 0; i < len(text); i++ {
		if !isPlain(text[i]) {
			var line bytes.Buffer
			escaper := json.NewEncoder(&line)
			escaper.SetEscapeHTML(false)
			_ = escaper.Encode(text) // a string cannot fail
			return append(buffer, bytes.TrimSpace(line.Bytes())...)
		}
	}
	return append(append(append(buffer, '"'), text...), '"')
}

// isPlain reports whether a byte is printable ASCII that needs no escape.
func isPlain(b byte) bool { return b >= ' ' && b <= '~' && b != '"' && b != '\\' }
