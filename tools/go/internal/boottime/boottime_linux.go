// Package boottime reads CLOCK_BOOTTIME. Unlike Go's monotonic clock, it keeps
// counting while the machine is suspended, as the rest of the cluster does.
package boottime

import (
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

const clockBoottime = 7 // linux/time.h

var simulated atomic.Int64

// Now returns the time since the machine booted.
func Now() time.Duration {
	var now syscall.Timespec
	_, _, errno := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&now)), 0)
	if errno != 0 {
		panic("cachalot: cannot read CLOCK_BOOTTIME: " + errno.Error())
	}
	return time.Duration(now.Nano() + simulated.Load())
}

// SimulateSuspend advances this clock but not Go's timers. It is for tests.
func SimulateSuspend(length time.Duration) {
	simulated.Add(int64(length))
}
