package types

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// The expected replies in this file are those of Redis 7.4.

func TestIntegerSetsAreListedInNumericOrder(t *testing.T) {
	script(t, `
		sadd s 20 3 -7 => 3
		sadd s 9223372036854775807 -9223372036854775808 => 2
		smembers s => [-9223372036854775808 -7 3 20 9223372036854775807]
		srem s 9223372036854775807 -9223372036854775808 => 2
		sscan s 0 count 1 => [0 [-7 3 20]]
		srandmember s 3 => [-7 3 20]
		spop s 9 => [-7 3 20]
	`)
}

func TestSmallSetsAreListedAsTheyWereAdded(t *testing.T) {
	script(t, `
		sadd s pear apple => 2
		sadd s 2 1 fig => 3
		smembers s => [pear apple 2 1 fig]
		sadd t 20 3 => 2
		sadd t 07 1 => 2
		smembers t => [3 20 07 1]
		sscan t 0 => [0 [3 20 07 1]]
	`)
}

func TestJoinedSetsAreListedInOrder(t *testing.T) {
	newStore(t).dialogue(`
		sadd {k}a 30 4 100 => 3
		sadd {k}b 100 5 4 -1 => 4
		sadd {k}c y x => 2
		sinter {k}a {k}b => [4 100]
		sdiff {k}b {k}a => [-1 5]
		sunion {k}a {k}b => [-1 4 5 30 100]
		sunion {k}c {k}a => [y x 4 30 100]
		sunionstore {k}d {k}a {k}c {k}b => 7
		smembers {k}d => [4 30 100 y x -1 5]
		sort {k}a by nosort => [4 30 100]
	`)
}

func TestSmallSortedSetsAreScannedByScore(t *testing.T) {
	script(t, `
		zadd z 2.5 a 1 d 1 c -inf b => 4
		zscan z 0 count 1 => [0 [b -inf c 1 d 1 a 2.5]]
	`)
}

func TestTheLargestIntsetIsStreamedInOrder(t *testing.T) {
	s := newStore(t)
	s.large = true
	var members []string
	for i := range 512 {
		members = append(members, fmt.Sprint(i*7-1000))
	}
	want := "[" + strings.Join(members, " ") + "]"
	slices.Reverse(members)
	s.do("sadd", "s", members...)
	s.call.Streams = true
	l := s.try("smembers", "s").Reply.Listing
	if got := show(Reply{Form: Tree, Value: l.Append(nil, asTree, 0, nil)}); got != want {
		t.Errorf("got %.100s, want %.100s", got, want)
	}
	sent := 0
	l.Append(nil, 2, 100, func([]byte) bool { sent++; return false })
	if sent != 1 {
		t.Errorf("%d pieces were sent to a client that has gone", sent)
	}
}
