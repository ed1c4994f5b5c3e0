package boottime

import (
	"syscall"
	"time"
	"unsafe"
)

// Granularity is by how much Now may lag.
const Granularity = 0

// linux/time.h
const (
	clockMonotonicRaw = 4
	clockBoottime     = 7
)

// The first counts a suspend, and NTP cannot slow down the second.
func readClocks() (time.Duration, time.Duration) {
	return read(clockBoottime), read(clockMonotonicRaw)
}

func read(clock uintptr) time.Duration {
	var now syscall.Timespec
	_, _, errno := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clock, uintptr(unsafe.Pointer(&now)), 0)
	if errno != 0 {
		panic("cachalot: cannot read the clock: " + errno.Error())
	}
	return time.Duration(now.Nano())
}
