package types

import "testing"

func TestSets(t *testing.T) {
	script(t, `
		sadd s a b => 2
		sadd s b c c => 1
		scard s => 3
		sismember s a => 1
		sismember s x => 0
		smismember s a x c => [1 0 1]
		smembers s => [a b c]
		type s => set
		srem s a x a => 1
		hget s a => WRONGTYPE Operation against a key holding the wrong kind of value
		expire s 10 => 1
		sadd s d => 1
		ttl s => 10
		srem s b c d => 3
		exists s => 0
		smembers s => []
		smismember s a => [0]
		sscan s 0 => [0 []]
	`)
}

func TestPops(t *testing.T) {
	script(t, `
		spop s => (nil)
		spop s 2 => []
		sadd s a => 1
		spop s 0 => []
		spop s -1 => ERR value is out of range, must be positive
		spop s x => ERR value is out of range, must be positive
		spop s 1 2 => ERR syntax error
		srandmember s => "a"
		srandmember s -2 => [a a]
		srandmember s 1 x => ERR syntax error
		spop s => "a"
		exists s => 0
		sadd s a b => 2
		spop s 5 => [a b]
		exists s => 0
	`)
}

func TestSeveralSets(t *testing.T) {
	newStore(t).dialogue(`
		sadd {k}a 1 2 3 4 => 4
		sadd {k}b 3 4 5 => 3
		sinter {k}a {k}b => [3 4]
		sunion {k}b {k}a {k}none => [1 2 3 4 5]
		sdiff {k}a {k}b {k}none => [1 2]
		sinter {k}a {k}none => []
		sintercard 2 {k}a {k}b => 2
		sintercard 2 {k}a {k}b limit 1 => 1
		sintercard 0 {k}a => ERR numkeys should be greater than 0
		sintercard 2 {k}a => ERR Number of keys can't be greater than number of args
		sintercard 1 {k}a limit -1 => ERR LIMIT can't be negative
		sintercard 1 {k}a limits 1 => ERR syntax error
		set {k}c v => OK
		expire {k}c 100 => 1
		sinter {k}a {k}c => WRONGTYPE Operation against a key holding the wrong kind of value
		sinterstore {k}c {k}a {k}b => 2
		smembers {k}c => [3 4]
		ttl {k}c => -1
		sdiffstore {k}a {k}a {k}b => 2
		smembers {k}a => [1 2]
		sinterstore {k}c {k}a {k}b => 0
		exists {k}c => 0
		sunionstore {k}c {k}a {k}b => 5
	`)
}

func TestAMemberMovesToAnotherSet(t *testing.T) {
	newStore(t).dialogue(`
		smove {k}none {k}s x => 0
		sadd {k}a x y => 2
		smove {k}a {k}b x => 1
		smove {k}a {k}b x => 0
		smove {k}a {k}a y => 1
		smove {k}a {k}b y => 1
		exists {k}a => 0
		smembers {k}b => [x y]
		set {k}s v => OK
		smove {k}b {k}s x => WRONGTYPE Operation against a key holding the wrong kind of value
		smove {k}s {k}b x => WRONGTYPE Operation against a key holding the wrong kind of value
		smove {k}none {k}s x => 0
	`)
}

// An existing member is not written again, but one owner's row cannot prove that it exists.
func TestAddingAnExistingMemberWritesNothing(t *testing.T) {
	s := newStore(t)
	if c := s.try("sadd", "s", "a"); c.ReadsState {
		t.Error("a new member waits for other owners")
	}
	s.do("sadd", "s", "a")
	if c := s.try("sadd", "s", "a"); len(c.Dots) > 0 || !c.ReadsState {
		t.Errorf("%d dots, looked %v", len(c.Dots), c.ReadsState)
	}
	if c := s.try("sadd", "s", "a", "b"); len(c.Dots) != 2 || c.ReadsState {
		t.Errorf("%d dots, looked %v", len(c.Dots), c.ReadsState)
	}
}
