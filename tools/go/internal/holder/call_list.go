package holder

// callList links the open calls in the order in which they began.
type callList struct {
	first, last *Call
	count       int
}

func (l *callList) add(call *Call) {
	if call.previous = l.last; l.last == nil {
		l.first = call
	} else {
		l.last.next = call
	}
	l.last = call
	l.count++
}

func (l *callList) remove(call *Call) {
	if call.previous == nil {
		l.first = call.next
	} else {
		call.previous.next = call.next
	}
	if call.next == nil {
		l.last = call.previous
	} else {
		call.next.previous = call.previous
	}
	call.previous, call.next = nil, nil
	l.count--
}

// inOrder returns a copy, so that the caller may finish calls while it visits them.
func (l *callList) inOrder() []*Call {
	calls := make([]*Call, 0, l.count)
	for call := l.first; call != nil; call = call.next {
		calls = append(calls, call)
	}
	return calls
}
