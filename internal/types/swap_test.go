package types

import "testing"

func TestSetWithAComparison(t *testing.T) {
	script(t, `
		set k a ifeq a => (nil)
		set k a ifne a px 500 => OK
		set k b ifeq b => (nil)
		set k b IFEQ a keepttl => OK
		pttl k => 500
		set k c get ifeq a => "b"
		set k c ifne a get => "b"
		pttl k => -1
		set k d ifne c => (nil)
		set k d ifeq c nx => ERR syntax error
		set k d ifeq c ifne d => ERR syntax error
		set k d get ifeq => ERR syntax error
		set k d ifeq c ex 0 => ERR invalid expire time in 'set' command
		get k => "c"
		incr n => 1
		set n 5 ifeq 1 => OK
		incr n => 6
		hset h f v => 1
		set h v ifne x => `+errWrongType+`
	`)
}

func TestDigests(t *testing.T) {
	script(t, `
		digest k => (nil)
		set k v ifdeq short => (nil)
		set k "" ifdne short => OK
		digest k => "2d06800538d394c2"
		set k v ifdeq short => `+errDigest+`
		set k v ifdne 2d06800538d394c2 => (nil)
		delex k ifdeq 2d06800538d394c3 => 0
		delex k ifdeq 2D06800538D394C2 => 1
	`)
}

func TestDeleteWithAComparison(t *testing.T) {
	script(t, `
		delex k ifne a => 0
		set k a => OK
		delex k ifeq b => 0
		delex k ifne a => 0
		delex k if a => `+errComparison+`
		delex k ifeq => ERR wrong number of arguments for 'delex' command
		delex k ifeq a => 1
		exists k => 0
		hset k f v => 1
		delex k ifne a => `+errComparisonType+`
		delex k => 1
	`)
}

// A client that releases a lock it may not have acquired must not remove the holder's token.
func TestDelExKeepsSiblings(t *testing.T) {
	a, b := sides(t)
	a.do("set", "k", "holder")
	b.now++
	b.do("set", "k", "uncertain")
	meet("k", a, b)
	a.script(`
		delex k ifeq uncertain => 1
		get k => "holder"
	`)
}

// A node of an earlier release sends any SET under the plain number, on which the owners would not vote.
func TestThePlainSetHasNoComparison(t *testing.T) {
	newStore(t).together(func(space *Space) {
		if got := run(space, "set {k} v ifne x"); got != errSyntax && got != errNotGiven {
			t.Error(got)
		}
	})
}

func TestSetSeveralWithATTL(t *testing.T) {
	newStore(t).dialogue(`
		msetex 2 {k}a 1 {k}b 2 xx => 0
		msetex 3 {k}a 1 {k}b 2 {k}a 3 px 500 nx => 1
		get {k}a => "3"
		pttl {k}b => 500
		msetex 2 {k}c 1 {k}b 2 nx => 0
		msetex 2 {k}c 1 {k}b 2 xx => 0
		msetex 2 {k}c 1 {k}b 4 keepttl => 1
		pttl {k}b => 500
		pttl {k}c => -1
		msetex 1 {k}b 5 xx => 1
		pttl {k}b => -1
		msetex 0 {k}a 1 => ERR invalid numkeys value
		msetex 2 {k}a 1 {k}b => ERR wrong number of key-value pairs
		msetex 1 {k}a 1 nx xx => ERR syntax error
		msetex 1 {k}a 1 ex 0 => ERR invalid expire time in 'msetex' command
		msetex 2 {k}a 1 elsewhere 2 => ` + ErrCrossSlot + `
		get {k}a => "3"
	`)
}
