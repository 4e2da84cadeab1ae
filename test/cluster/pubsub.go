package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// Next is the next message of a subscriber.
func Next(t *testing.T, s *redis.PubSub) string {
	t.Helper()
	m, err := s.ReceiveTimeout(Background, 5*time.Second)
	switch m := m.(type) {
	case *redis.Message:
		return m.Channel + " " + m.Payload
	case *redis.Subscription:
		return m.Kind + " " + m.Channel
	}
	t.Fatalf("%v, %v", m, err)
	return ""
}

func Subscribed(t *testing.T, s *redis.PubSub, names ...string) *redis.PubSub {
	t.Helper()
	t.Cleanup(func() { _ = s.Close() })
	for _, name := range names {
		if got := Next(t, s); !strings.HasSuffix(got, "subscribe "+name) {
			t.Fatal(got)
		}
	}
	return s
}
