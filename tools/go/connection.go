package cachalot

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"example.com/cachalot/internal/boottime"
)

const responseBytesMax = 64 << 20

// connection is one HTTP/1.1 connection with at most one request in flight.
//
// It replaces http.Client, which closes a connection when a request times out.
// Closing one may release a lock, so only its user decides when to do that.
type connection struct {
	socket  net.Conn
	answers chan answer
	ended   chan struct{} // closed when nothing more can be read
	why     error         // set before ended is closed

	pending  string        // the path of the unanswered request, or ""
	sent     time.Duration // the boot time before that request was written
	answered bool          // the agent has answered on this connection
	closing  bool          // the agent has announced that it will close it
}

type answer struct {
	status int
	body   []byte
	isLast bool
}

func newConnection(socket net.Conn) *connection {
	c := &connection{socket: socket, answers: make(chan answer, 1), ended: make(chan struct{})}
	go c.read()
	return c
}

func (c *connection) read() {
	defer close(c.ended)
	reader := bufio.NewReaderSize(c.socket, 1024)
	for c.why == nil {
		c.why = c.readAnswer(reader)
	}
	if _, isLocal := c.socket.(*net.UnixConn); isLocal {
		// After malformed input a lock may still depend on the connection.
		_, _ = io.Copy(io.Discard, reader)
	}
}

func (c *connection) readAnswer(reader *bufio.Reader) error {
	if _, err := reader.Peek(1); err != nil {
		return err
	}
	response, err := http.ReadResponse(reader, nil)
	if err != nil {
		return err
	}
	body, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, responseBytesMax))
	if err != nil {
		return err
	}
	select {
	case c.answers <- answer{response.StatusCode, body, response.Close}:
		return nil
	default:
		return fmt.Errorf("unrequested response with status %d", response.StatusCode)
	}
}

func (c *connection) hasEnded() bool {
	select {
	case <-c.ended:
		return true
	default:
		return false
	}
}

func (c *connection) isIdle() bool {
	return c.pending == "" && !c.closing && len(c.answers) == 0 && !c.hasEnded()
}

// send writes a POST, or a GET if body is nil.
func (c *connection) send(path string, body object) {
	message := "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n"
	if body != nil {
		text, _ := json.Marshal(body) // strings, numbers and lists cannot fail
		message = fmt.Sprintf("POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"+
			"Content-Length: %d\r\n\r\n%s", path, len(text), text)
	}
	c.pending, c.sent = path, boottime.Now()
	// A valid request fits the socket's buffer. After a failed write, receive
	// reports the agent's explanation, the end of the connection, or a timeout.
	_ = c.socket.SetWriteDeadline(time.Now().Add(attemptTimeout))
	_, _ = io.WriteString(c.socket, message)
}

// receive waits for the pending answer. If ctx ends first, it stays pending.
func (c *connection) receive(ctx context.Context) (*reply, *Error) {
	select {
	case a := <-c.answers:
		return c.accept(a)
	case <-c.ended:
	case <-ctx.Done():
	}
	hasEnded := c.hasEnded()
	if len(c.answers) > 0 {
		return c.accept(<-c.answers)
	}
	err := failure(ErrUnavailable, "no answer from %s", c.socket.RemoteAddr())
	if hasEnded {
		c.pending = ""
		if !c.answered && isAlert(c.why) {
			return nil, failure(ErrDenied, "%s refuses our certificate: %v", c.socket.RemoteAddr(), c.why)
		}
		err.Detail += ": " + c.why.Error()
	}
	err.Unknown = true
	return nil, err
}

func (c *connection) accept(a answer) (*reply, *Error) {
	r, err := decode(c.pending, a.status, a.body)
	if r != nil {
		r.sent = c.sent
	}
	c.pending, c.answered, c.closing = "", true, a.isLast
	return r, err
}

// withdraw closes the sending half, which withdraws a waiting request.
func (c *connection) withdraw() {
	if half, ok := c.socket.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite() // fails only if the connection has ended
	}
}

// hasWaited reports whether a request has been unanswered for so long.
func (c *connection) hasWaited(length time.Duration) bool {
	return c.pending != "" && len(c.answers) == 0 && boottime.Now()-c.sent >= length
}
