package types

import (
	"strings"
	"testing"
)

// converse is like script, but it also runs commands with several keys, and several commands on a line.
func converse(t *testing.T, lines string) {
	t.Helper()
	for _, large := range []bool{false, true} {
		s := newStore(t)
		s.large = large
		for line := range strings.Lines(strings.TrimSpace(lines)) {
			commands, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
			if ms, ok := strings.CutPrefix(commands, "later "); ok {
				n, _ := ParseInt([]byte(ms))
				s.now += n
			} else if got := s.say(commands); got != want {
				t.Errorf("%s (large: %v): %s, want %s", commands, large, got, want)
			}
		}
	}
}

// twoGroups has four entries. Group g has got three of them, and group h two.
const twoGroups = `xadd k 1 f v; xadd k 2 f v; xadd k 3 f v; xadd k 4 f v => "4-0"
	xgroup|create k g 0; xreadgroup group g x count 3 streams k >; xgroup|create k h 0 => OK
	xreadgroup group h x count 2 streams k >; xlen k => 4`

func TestDeletingEntriesWithAPolicy(t *testing.T) {
	converse(t, twoGroups+`
		xdelex k acked ids 2 1 4 => [2 2]
		xackdel k g acked ids 3 1 3 4 => [2 2 -1]
		xackdel k h acked ids 1 1 => [1]
		xackdel k g ids 1 2 => [1]
		xpending k h => [1 2-0 2-0 [[x 1]]]
		xdelex k ids 2 2 3 delref => [-1 1]
		xack k h 2 => 0
		xdelex k ids 2 4 x => `+errStreamID+`
		xdelex k acked delref ids 1 4 => ERR syntax error
		xdelex k ids 0 4 => ERR Number of IDs must be a positive integer
		xackdel k nobody ids 1 4 => [-1]
		xdelex missing{k} ids 1 4 => [-1]
		xlen k => 1
		xdel k 4; xsetid k 3 => ERR The ID specified in XSETID is smaller than current max_deleted_entry_id`)
}

func TestTrimmingWithAPolicy(t *testing.T) {
	converse(t, twoGroups+`
		xtrim k maxlen 0 acked => 0
		xack k g 2 3; xack k h 2; xtrim k minid 2 acked => 0
		xadd k acked maxlen 1 5 f v; xlen k => 4
		xtrim k maxlen 3 delref => 1
		xack k g 1 => 0
		xrange k - 3 => [[3-0 [f v]]]`)
}

func TestApproximateTrimmingWithAPolicyEndsWithinARun(t *testing.T) {
	converse(t, `
		xadd k 1 f v; xadd k 2 f v; xadd k 3 f v; xadd k 4 f v; xtrim k maxlen ~ 1 keepref => 0
		xtrim k maxlen ~ 1 limit 2 delref => 0
		xtrim k minid ~ 2 acked => 1
		xtrim k maxlen ~ 1 delref => 2
		xadd k delref maxlen ~ 1 5 f v; xlen k => 1`)
}

func TestReadingTheLastEntry(t *testing.T) {
	converse(t, `
		xadd k 1 f a; xadd k 2 f b; xadd k 3 f c; xread count 2 streams k + => [k:[[3-0 [f c]]]]
		xdel k 3; xread streams k + => [k:[[2-0 [f b]]]]`)
}

func TestAConsumerIsSeenAndActive(t *testing.T) {
	converse(t, `
		xgroup|create k g 0 mkstream; `+readNew+`; xinfo|consumers k g => [[name:x pending:0 idle:0 inactive:-1]]
		later 100
		xadd k 1 f v; `+readNew+`; xinfo|consumers k g => [[name:x pending:1 idle:0 inactive:0]]
		later 10
		`+readNew+`; xinfo|consumers k g => [[name:x pending:1 idle:10 inactive:10]]
		later 90
		xautoclaim k g x 5000 0; xinfo|consumers k g => [[name:x pending:1 idle:0 inactive:100]]
		xclaim k g y 5000 1; xgroup|createconsumer k g y => 0`)
}
