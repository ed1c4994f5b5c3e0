package cachalot

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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
	address   string
	addresses int // that the agent's name has
	ended     <-chan struct{}
	close     context.CancelFunc
}

func newConnection(ctx context.Context, socket net.Conn, address string, addresses int) *connection {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		<-ctx.Done()
		socket.Close()
	}()
	return &connection{socket, bufio.NewReader(socket), address, addresses, ctx.Done(), cancel}
}

func (c *connection) readResponse() (int, []byte, error) {
	response, err := http.ReadResponse(c.reader, nil)
	if err != nil {
		return 0, nil, err
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, responseBytesMax))
	return response.StatusCode, body, err
}

// upgrade returns false if the agent serves only one request at a time on a connection.
func (c *connection) upgrade(lifeline *os.File) (bool, error) {
	// If these calls fail, so does the read, which tells why.
	_ = c.socket.SetDeadline(time.Now().Add(stepTimeout))
	_ = writeWithLifeline(c.socket, []byte(upgradeRequest), lifeline)
	status, body, err := c.readResponse()
	_ = c.socket.SetDeadline(time.Time{})
	var refusal wire.Reply
	switch {
	case isAlert(err):
		return false, failure(ErrDenied, "it refuses our certificate: %v", err)
	case err != nil || status == http.StatusSwitchingProtocols:
		return true, err
	case (status == http.StatusNotFound || status == http.StatusBadRequest) && json.Unmarshal(body, &refusal) == nil && refusal.Effect != "":
		return false, nil
	}
	return false, fmt.Errorf("it answers %d, and is not a Cachalot agent", status)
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
