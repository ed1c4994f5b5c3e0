package tests

import (
	"context"
	"encoding/json"
	"reflect"
	"runtime"
	"testing"
	"time"

	"example.com/cachalot/internal/wire"
)

// Each is changed at every byte: the short cut must agree with encoding/json or leave the line to it.
func TestDecodeAgreesWithEncodingJSON(t *testing.T) {
	for _, line := range []string{
		`{"id":17,"status":200,"body":{"outcome":"ok"}}`,
		`{"id":2,"status":200,"body":{"outcome":"ok","key":"a/b","token":"9223372036854775807","valid_ms":9990,"portable":true,"orders_writes":true,"values":["v"]}}`,
		`{"id":3,"status":200,"body":{"outcome":"ok","locks":[{"outcome":"ok","token":"5","valid_ms":10},{"outcome":"ok","valid_ms":7}]}}`,
	} {
		for at := 0; at <= len(line); at++ {
			for _, change := range []string{"", "0", "9", "-", `"`, `\`, ",", "}", "]", " ", "\xff", "é"} {
				for _, dropped := range []int{0, 1} {
					if at+dropped > len(line) {
						continue
					}
					changed := []byte(line[:at] + change + line[at+dropped:])
					var want wire.Response
					isValid := json.Unmarshal(changed, &want) == nil && want.Body != nil
					if isValid {
						if want.Body.Status = want.Status; want.Body.Details == nil {
							want.Body.Details = &wire.Details{}
						}
					}
					got, err := wire.Decode(changed)
					if isValid != (err == nil) || isValid && !reflect.DeepEqual(got, want) {
						t.Fatalf("%s: got %+v and %v, want %+v", changed, got.Body, err, want.Body)
					}
				}
			}
		}
	}
}

// The garbage collector takes the largest part of a busy client's time. Parallel tests wait meanwhile.
func TestAPairStaysWithinItsBudget(t *testing.T) {
	const pairs, allocationsMax, bytesMax = 1000, 39, 2700
	client := coordinator(t, nil, startCluster(t, 1).agents[0].socket)
	must(t, client.Connect())
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for i := 0; i < pairs; i++ {
		lock, err := client.Acquire(context.Background(), "pair", time.Minute, nil)
		must(t, err)
		must(t, lock.Release())
	}
	runtime.ReadMemStats(&after)
	allocations, bytes := (after.Mallocs-before.Mallocs)/pairs, (after.TotalAlloc-before.TotalAlloc)/pairs
	t.Logf("a pair takes %d allocations and %d bytes", allocations, bytes)
	if allocations > allocationsMax || bytes > bytesMax {
		t.Errorf("the budget is %d allocations and %d bytes", allocationsMax, bytesMax)
	}
}

// BenchmarkLines shows why the package does not leave its usual lines to encoding/json:
//
//	tests/tools/go/go_test.sh -run '^$' -bench Lines
func BenchmarkLines(b *testing.B) {
	request := wire.Request{ID: 17, Route: "release", Body: &wire.Body{Name: wire.NameOf("job", 1<<60), Who: wire.Who{Secret: "0123456789abcdef0123456789abcdef"}}}
	grant := []byte(`{"id":2,"status":200,"body":{"outcome":"ok","key":"job","token":"1152921504606846976","valid_ms":9990,"portable":true,"values":[""]}}`)
	var buffer []byte
	for name, step := range map[string]func(){
		"write/own":           func() { buffer = wire.AppendLine(buffer[:0], request) },
		"write/encoding-json": func() { buffer, _ = json.Marshal(request) },
		"read/own":            func() { _, _ = wire.Decode(grant) },
		"read/encoding-json":  func() { _ = json.Unmarshal(grant, new(wire.Response)) },
	} {
		b.Run(name, func(b *testing.B) {
			for i := 0; i < b.N; i++ {
				step()
			}
		})
	}
}
