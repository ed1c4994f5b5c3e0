package cachalot

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"example.com/cachalot/internal/wire"
)

const (
	responseBytesMax = 64 << 20
	upgradeRequest   = "GET /v1/stream HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: cachalot-json\r\n\r\n"
)

// connection is one connection to an agent. It replaces http.Client, which
// decides by itself when to close one.
type connection struct {
	socket    net.Conn
	reader    *bufio.Reader
	addresses int // that the agent's name has
	ended     <-chan struct{}
}

func newConnection(ctx context.Context, socket net.Conn, addresses int) *connection {
	go func() {
		<-ctx.Done()
		socket.Close()
	}()
	return &connection{socket, bufio.NewReader(socket), addresses, ctx.Done()}
}

// upgrade turns the connection into a stream.
func (c *connection) upgrade(lifeline *os.File) error {
	// If these calls fail, so does the read, which tells why.
	_ = c.socket.SetDeadline(time.Now().Add(stepTimeout))
	_ = writeWithLifeline(c.socket, []byte(upgradeRequest), lifeline)
	response, err := http.ReadResponse(c.reader, nil)
	_ = c.socket.SetDeadline(time.Time{})
	switch {
	case isAlert(err):
		return failure(ErrDenied, "it refuses our certificate: %v", err)
	case err != nil || response.StatusCode == http.StatusSwitchingProtocols:
		return err
	}
	return fmt.Errorf("it answers %d, and is not a Cachalot agent of 0.13.0 or later", response.StatusCode)
}

// stream carries requests as lines of JSON. Those that gather during a write
// leave in the next one.
type stream struct {
	*connection
	wake  chan struct{}
	mutex sync.Mutex
	queue []wire.Request
}

func newStream(c *connection) *stream { return &stream{connection: c, wake: make(chan struct{}, 1)} }

func (s *stream) send(requests []wire.Request) {
	s.mutex.Lock()
	s.queue = append(s.queue, requests...)
	s.mutex.Unlock()
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

func (s *stream) write() {
	var buffer []byte
	var requests []wire.Request
	for {
		select {
		case <-s.wake:
		case <-s.ended:
			return
		}
		s.mutex.Lock()
		requests, s.queue = s.queue, requests[:0]
		s.mutex.Unlock()
		if len(requests) == 0 {
			continue
		}
		buffer = buffer[:0]
		for i := range requests {
			buffer = wire.AppendLine(buffer, requests[i])
			requests[i].Body = nil
		}
		if _, err := s.socket.Write(buffer); err != nil {
			return // the reader fails too
		}
	}
}

// run returns when the connection has failed. deliver must not keep its slice.
func (s *stream) run(deliver func([]wire.Response)) error {
	go s.write()
	lines := bufio.NewScanner(s.reader)
	lines.Buffer(make([]byte, 64<<10), responseBytesMax)
	// All complete lines at once.
	lines.Split(func(data []byte, _ bool) (int, []byte, error) {
		if end := bytes.LastIndexByte(data, '\n'); end >= 0 {
			return end + 1, data[:end], nil
		}
		return 0, nil, nil
	})
	var responses []wire.Response
	for lines.Scan() {
		for rest, hasMore := lines.Bytes(), true; hasMore; {
			var line []byte
			line, rest, hasMore = bytes.Cut(rest, []byte{'\n'})
			response, err := wire.Decode(line)
			if err != nil {
				return fmt.Errorf("its answer is malformed: %w", err)
			}
			responses = append(responses, response)
		}
		deliver(responses)
		responses = emptied(responses)
	}
	if lines.Err() != nil {
		return lines.Err()
	}
	return errors.New("the agent closed the connection")
}
