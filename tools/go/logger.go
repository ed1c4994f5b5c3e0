package cachalot

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

const (
	// Beyond this number of unwritten lines, new lines are only counted.
	logBacklogMax = 1 << 18
	// For how long a call waits for a log that blocks.
	logFlushTimeout = 500 * time.Millisecond
	// A message names at most this number of locks.
	namedKeysMax = 20
)

type logLine struct {
	format    string
	arguments []any
}

// logger calls Config.Logf in order from a goroutine of its own, because a log
// that blocks must not delay renewals.
type logger struct {
	logf func(format string, arguments ...any)

	mutex   sync.Mutex
	backlog []logLine
	dropped int
	idle    chan struct{} // closed when the goroutine has written everything; nil if none runs
}

// printf does not block, so the caller may hold the driver's mutex.
func (l *logger) printf(format string, arguments ...any) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if len(l.backlog) == logBacklogMax {
		l.dropped++
		return
	}
	l.backlog = append(l.backlog, logLine{format, arguments})
	if l.idle == nil {
		l.idle = make(chan struct{})
		go l.write()
	}
}

func (l *logger) write() {
	for lines := l.take(); len(lines) > 0; lines = l.take() {
		for _, line := range lines {
			l.logf(line.format, line.arguments...)
		}
	}
}

// take empties the backlog. If it was empty, the goroutine must end.
func (l *logger) take() []logLine {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	lines := l.backlog
	if l.dropped > 0 {
		lines = append(lines, logLine{"cachalot: dropped %d lines, because Logf was too slow", []any{l.dropped}})
	}
	if l.backlog, l.dropped = nil, 0; len(lines) == 0 {
		close(l.idle)
		l.idle = nil
	}
	return lines
}

// flush waits for the lines so far. A call after which the process or a test may
// end must flush, since an exit drops the lines and a late t.Logf panics.
func (l *logger) flush() {
	l.mutex.Lock()
	idle := l.idle
	l.mutex.Unlock()
	if idle != nil {
		awaitClosed(idle, logFlushTimeout)
	}
}

func awaitClosed(channel <-chan struct{}, limit time.Duration) {
	timeout := time.NewTimer(limit)
	defer timeout.Stop()
	select {
	case <-channel:
	case <-timeout.C:
	}
}

// quoteKeys lists keys for a message, as in `"a", "b" and 3 more`.
func quoteKeys(keys []string) string {
	var quoted []string
	for i, key := range keys {
		if i == namedKeysMax {
			return fmt.Sprintf("%s and %d more", strings.Join(quoted, ", "), len(keys)-i)
		}
		quoted = append(quoted, fmt.Sprintf("%q", key))
	}
	return strings.Join(quoted, ", ")
}
