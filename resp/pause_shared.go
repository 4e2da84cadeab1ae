package resp

import (
	"fmt"
	"time"
)

// In a standalone cluster the state of CLIENT PAUSE spreads like a SharedValue. So a node that was cut off or
// restarted ends a pause that the others have ended, and joins one that they are in.

// pauseName is the name of that value, which no parameter can have.
const pauseName = "client pause"

// pauseFormat is that of the value: the end in unix ms, or 0, and whether only writes wait.
const pauseFormat = "%d %t"

// sharePause passes this node's pause, or the lack of one, on to the other nodes.
func (s *Server) sharePause() {
	until, writesOnly := int64(0), false
	if p := s.pause.current.Load(); p != nil {
		until, writesOnly = s.Now().Add(time.Until(p.until)).UnixMilli(), p.writesOnly
	}
	c := &s.changed
	c.Lock()
	v := SharedValue{Value: fmt.Sprintf(pauseFormat, until, writesOnly), At: s.nextStamp(), By: s.Backend().Self()}
	c.shared[pauseName] = v
	c.Unlock()
	s.opts.Nodes.ShareConfig(SharedValues{pauseName: v})
}

// learnPause replaces this node's pause with a newer one of another node.
func (s *Server) learnPause(value string) {
	var until int64
	var writesOnly bool
	if _, err := fmt.Sscanf(value, pauseFormat, &until, &writesOnly); err != nil {
		return
	}
	if left := time.UnixMilli(until).Sub(s.Now()); left > 0 {
		s.pause.replace(time.Now().Add(left), writesOnly)
	} else {
		s.pause.end(s.pause.current.Load())
	}
}
