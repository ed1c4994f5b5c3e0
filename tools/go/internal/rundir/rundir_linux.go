// Package rundir finds the user who runs the system's agent.
package rundir

import (
	"path/filepath"
	"syscall"
)

// Path is the run directory of new coordinators. Only tests change it.
var Path = "/run"

// AgentUser returns the owner of the directory run/cachalot if only root can
// have made it, or else root.
func AgentUser(run string) uint32 {
	var parent, folder syscall.Stat_t
	if syscall.Stat(run, &parent) != nil || parent.Uid != 0 || parent.Mode&0o022 != 0 {
		return 0
	}
	if syscall.Lstat(filepath.Join(run, "cachalot"), &folder) != nil || folder.Mode&syscall.S_IFMT != syscall.S_IFDIR {
		return 0
	}
	return folder.Uid
}
