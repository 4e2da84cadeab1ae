package resp

import (
	"fmt"
	"strings"
	"time"

	"shoal/internal/types"
)

// bufferLimit is one class of client-output-buffer-limit.
type bufferLimit struct {
	hard, soft int64         // bytes, 0: none
	time       time.Duration // for which the queued bytes may exceed soft
}

func (l *bufferLimit) String() string { return fmt.Sprint(l.hard, l.soft, int64(l.time/time.Second)) }

// bufferLimits returns the value of client-output-buffer-limit. Only the pubsub class applies: other clients get
// backpressure instead of a buffer, and there are no Redis replicas.
func bufferLimits(s *Settings) string {
	return "normal 0 0 0 slave 268435456 67108864 60 pubsub " + s.PubsubBuffer.Load().String()
}

func setBufferLimits(s *Settings, value string) (change func(), reason string) {
	words := strings.Fields(value)
	if len(words) == 0 || len(words)%4 != 0 {
		return nil, "Wrong number of arguments in buffer limit configuration."
	}
	limit := s.PubsubBuffer.Load()
	for ; len(words) > 0; words = words[4:] {
		class := strings.ToLower(words[0])
		if class != "normal" && class != "slave" && class != "replica" && class != "pubsub" {
			return nil, "Invalid client class specified in buffer limit configuration."
		}
		hard, ok1 := ParseBytes(words[1])
		soft, ok2 := ParseBytes(words[2])
		seconds, ok3 := types.ParseInt([]byte(words[3]))
		if !ok1 || !ok2 || !ok3 || seconds < 0 || seconds > 1<<31 {
			return nil, "Error in hard, soft or soft_seconds setting in buffer limit configuration."
		}
		to := &bufferLimit{hard, soft, time.Duration(seconds) * time.Second}
		switch has := to.String(); {
		case class == "pubsub":
			limit = to
		case class == "normal" && has != "0 0 0", class != "normal" && has != "268435456 67108864 60":
			return nil, "only the limit of the pubsub class can be changed"
		}
	}
	return func() { s.PubsubBuffer.Store(limit) }, ""
}
