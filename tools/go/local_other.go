//go:build !linux

package cachalot

import (
	"context"
	"net"
	"os"
)

// Agents run only on Linux, so other systems reach them over TLS.

func defaultSockets() []string { return []string{"this machine"} }

func findUser(string) (func() uint32, *Error) { return func() uint32 { return 0 }, nil }

func dialLocal(context.Context, []string, uint32) (net.Conn, string, error) {
	return nil, "", failure(ErrInvalid, "agents run only on Linux, so this system has no local one; pass HOST:PORT")
}

func writeWithLifeline(socket net.Conn, data []byte, _ *os.File) error {
	_, err := socket.Write(data)
	return err
}
