package types

import (
	"fmt"
	"strings"
	"testing"
)

// A listing streams the same reply as the command returns at once, even if its key changes between two pieces.
func TestAListingStreamsASnapshot(t *testing.T) {
	s := newStore(t)
	s.large = true
	for i := range 600 {
		x := fmt.Sprint(float64(i) / 3)
		s.do("hset", "h", "f"+x, x)
		s.do("sadd", "s", x)
		s.do("rpush", "l", x)
		s.do("zadd", "z", x, "m"+x)
	}
	for _, line := range []string{"hgetall h", "hkeys h", "hvals h", "smembers s", "lrange l 0 -1", "lrange l 7 400",
		"zrange z 0 -1",
		"zrange z 3 -5 withscores", "zrevrange z 3 400 withscores", "zrevrangebyscore z 190 (5 limit 2 400"} {
		for proto := 2; proto <= 3; proto++ {
			w := strings.Fields(line)
			want := AppendTree(nil, s.try(w[0], w[1], w[2:]...).Reply.Value, proto)
			s.call.Streams = true
			l := s.try(w[0], w[1], w[2:]...).Reply.Listing
			s.call.Streams = false
			if l == nil {
				t.Fatalf("%s is written at once", line)
			}
			var got []byte
			rest := l.Append(nil, proto, 1000, func(piece []byte) bool {
				got = append(got, piece...)
				if len(piece) > 1100 {
					t.Errorf("%s: a piece of %d bytes", line, len(piece))
				}
				x := fmt.Sprint(len(got))
				s.do("hset", "h", x, x)
				s.do("sadd", "s", x)
				s.do("lset", "l", "399", x)
				s.do("zadd", "z", "100", x)
				return true
			})
			if len(rest) >= 1000 || string(got)+string(rest) != string(want) {
				t.Errorf("%s, RESP%d:\n%.200q\nwant\n%.200q", line, proto, got, want)
			}
			sent := 0
			l.Append(nil, proto, 100, func([]byte) bool { sent++; return false })
			if sent != 1 {
				t.Errorf("%s: %d pieces for a client that has gone", line, sent)
			}
		}
	}
	s.call.Streams = true
	if s.try("lrange", "l", "0", "9").Reply.Listing != nil {
		t.Error("ten items keep all of the list")
	}
}
