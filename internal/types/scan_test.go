package types

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// scanned continues a scan and returns the names and the next cursor.
func scanned(s *store, name, cursor string, args ...string) (next string, names []string) {
	s.t.Helper()
	next, list, _ := strings.Cut(strings.Trim(show(s.try(name, "k", append([]string{cursor}, args...)...).Reply), "[]"),
		" [")
	for i, word := range strings.Fields(list) {
		if i%2 == 0 {
			names = append(names, word)
		}
	}
	return strings.TrimSpace(next), names
}

// Elements that exist throughout a scan are returned, while others are added and removed.
func TestAScanMissesNothing(t *testing.T) {
	s := newStore(t)
	var stays []string
	for i := range 2000 {
		stays = append(stays, fmt.Sprint("stays", i), "v")
	}
	s.do("hset", "k", stays...)
	seen, calls := map[string]bool{}, 0
	for cursor := "0"; ; calls++ {
		var names []string
		cursor, names = scanned(s, "hscan", cursor, "count", "50")
		for _, name := range names {
			seen[name] = true
		}
		if n, err := strconv.ParseUint(cursor, 10, 64); err != nil || n >= 1<<53 {
			t.Fatalf("cursor %s", cursor)
		}
		if cursor == "0" {
			break
		}
		s.do("hset", "k", fmt.Sprint("comes", calls), "v", fmt.Sprint("comes", -calls), "v")
		s.do("hdel", "k", fmt.Sprint("comes", calls/2))
	}
	for i := range 2000 {
		if !seen[fmt.Sprint("stays", i)] {
			t.Errorf("stays%d was not returned", i)
		}
	}
	if calls < 20 || calls > 80 {
		t.Errorf("%d calls for 2,000 fields, 50 at once", calls)
	}
}

// A client that removes the returned elements shifts all remaining ones to the front.
func TestAScanMissesNothingWhileItsKeyShrinks(t *testing.T) {
	s := newStore(t)
	s.large = true
	for i := range 2000 {
		s.do("hset", "k", fmt.Sprint(i), strings.Repeat("v", 65)) // never returned in one call, however few remain
	}
	for cursor, calls := "0", 0; calls == 0 || cursor != "0" && calls < 2000; calls++ {
		var names []string
		if cursor, names = scanned(s, "hscan", cursor, "count", "50"); len(names) > 0 {
			s.do("hdel", "k", names...)
		}
	}
	s.script("hlen k => 0")
}

func TestSmallCollectionsAreScannedInOneGo(t *testing.T) {
	script(t, `
		hscan h 0 => [0 []]
		hscan h x => ERR invalid cursor
		hscan h 0 bad => [0 []]
		hset h a 1 b 2 ab 3 => 3
		hscan h 0 count 1 => [0 [a 1 b 2 ab 3]]
		hscan h 77 match a* => [0 [a 1 ab 3]]
		hscan h 0 count 0 => ERR syntax error
		hscan h 0 count x => ERR value is not an integer or out of range
		hscan h 0 match => ERR syntax error
		hscan h 0 novalues => [0 [a b ab]]
		hscan h 0 match a* NOVALUES count 5 => [0 [a ab]]
		hscan h 0 match novalues => [0 []]
		hscan h 0 novalues x => ERR syntax error
		sadd m b a => 2
		sscan m 0 count 1 => [0 [b a]]
		sscan m 0 novalues => ERR NOVALUES option can only be used in HSCAN
		zadd z 1 a => 1
		zscan z 0 novalues => ERR NOVALUES option can only be used in HSCAN
		hscan h 0 noscores => ERR syntax error
		sscan m 0 noscores => ERR syntax error
		set s v => OK
		hscan s 0 => WRONGTYPE Operation against a key holding the wrong kind of value
	`)
}
