package cachalot

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"example.com/cachalot/internal/rundir"
)

// The rules for local sockets are those of io/local/path.h.

// defaultSockets lists where this user's agent may listen, then root's.
func defaultSockets() []string {
	var paths []string
	if id := os.Geteuid(); id != 0 {
		paths = append(paths, fmt.Sprintf("/run/user/%d/cachalot/7946.sock", id))
		if self, err := user.LookupId(strconv.Itoa(id)); err == nil && filepath.IsAbs(self.HomeDir) {
			paths = append(paths, filepath.Join(self.HomeDir, ".cachalot/7946.sock"))
		}
	}
	return append(paths, "/run/cachalot/7946.sock")
}

// findUser returns a function for the id of a user given by name or number. For
// "" each call looks for the default, whose directory may appear at any time.
func findUser(name string) (func() uint32, *Error) {
	if name == "" {
		run := rundir.Path
		return func() uint32 { return rundir.AgentUser(run) }, nil
	}
	if found, err := user.Lookup(name); err == nil {
		name = found.Uid
	}
	id, err := strconv.ParseUint(name, 10, 32)
	if err != nil {
		return nil, failure(ErrInvalid, "unknown user %q", name)
	}
	return func() uint32 { return uint32(id) }, nil
}

func isTrusted(id, agentUser uint32) bool {
	return id == 0 || id == agentUser || id == uint32(os.Geteuid())
}

const trustHint = "if that user runs your agent, set Config.AgentUser or CACHALOT_AGENT_USER"

// checkFolder refuses a folder in which another user could replace the socket.
func checkFolder(folder string, agentUser uint32) *Error {
	var status syscall.Stat_t
	if syscall.Stat(folder, &status) != nil {
		return nil // connecting will fail too
	}
	if !isTrusted(status.Uid, agentUser) {
		return failure(ErrDenied, "the directory %s belongs to user %d; %s", folder, status.Uid, trustHint)
	}
	if status.Mode&0o022 != 0 && status.Mode&syscall.S_ISVTX == 0 {
		return failure(ErrDenied, "the directory %s is not safe for a socket: others may write to it", folder)
	}
	return nil
}

// checkListener refuses a socket on which an untrusted user listens.
func checkListener(socket *net.UnixConn, agentUser uint32) error {
	var peer *syscall.Ucred
	raw, err := socket.SyscallConn()
	if err == nil {
		// Control fails only on a closed socket, which leaves peer nil.
		_ = raw.Control(func(fd uintptr) {
			peer, err = syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
		})
	}
	if peer == nil || err != nil {
		return fmt.Errorf("SO_PEERCRED: %v", err)
	}
	if !isTrusted(peer.Uid, agentUser) {
		return failure(ErrDenied, "a process of user %d is listening at %s; %s", peer.Uid, socket.RemoteAddr(), trustHint)
	}
	return nil
}

// dialLocal connects to the first of paths at which an agent listens.
func dialLocal(ctx context.Context, paths []string, agentUser uint32) (net.Conn, string, error) {
	var problems []string
	for _, path := range paths {
		if err := checkFolder(filepath.Dir(path), agentUser); err != nil {
			return nil, "", err
		}
		socket, err := new(net.Dialer).DialContext(ctx, "unix", path)
		if errors.Is(err, os.ErrPermission) {
			return nil, "", failure(ErrDenied, "%v", err)
		}
		if err != nil {
			problems = append(problems, err.Error())
			continue
		}
		if err := checkListener(socket.(*net.UnixConn), agentUser); err != nil {
			socket.Close()
			return nil, "", err
		}
		return socket, path, nil
	}
	return nil, "", errors.New(strings.Join(problems, "; "))
}

// writeWithLifeline passes lifeline with the data, unless it is nil.
func writeWithLifeline(socket net.Conn, data []byte, lifeline *os.File) error {
	if lifeline == nil {
		_, err := socket.Write(data)
		return err
	}
	raw, err := lifeline.SyscallConn()
	if err != nil {
		return err
	}
	// Control fails only once the coordinator is closed.
	_ = raw.Control(func(fd uintptr) {
		_, _, err = socket.(*net.UnixConn).WriteMsgUnix(data, syscall.UnixRights(int(fd)), nil)
	})
	return err
}
