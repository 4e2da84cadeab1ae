package types

import (
	"strings"
	"testing"
)

// across runs a command on several keys, as a client would write it.
func (s *store) across(line string) string {
	s.t.Helper()
	var args [][]byte
	for _, w := range strings.Fields(line) {
		if w == `""` {
			w = ""
		}
		args = append(args, []byte(w))
	}
	cmd := Named(string(args[0])).Command()
	space := s.together(func(space *Space) { space.Run(cmd.Code, nil, args[1:]) })
	return show(space.Reply)
}

// dialogue runs commands on one key, and on several where the row says so. Replies are those of Redis 7.0.15.
func (s *store) dialogue(text string) {
	s.t.Helper()
	for line := range strings.Lines(text) {
		call, want, found := strings.Cut(strings.TrimSpace(line), " => ")
		if !found {
			continue
		}
		words := strings.Fields(call)
		got := ""
		if Named(words[0]).Command().Across != nil {
			got = s.across(call)
		} else {
			got = s.do(words[0], words[1], words[2:]...)
		}
		if got != want {
			s.t.Errorf("%s: %s, want %s", call, got, want)
		}
	}
}

func TestRename(t *testing.T) {
	newStore(t).dialogue(`
		rename {k}a {k}b => ERR no such key
		renamenx {k}a {k}b => ERR no such key
		set {k}a 1 px 5000 => OK
		set {k}b 2 => OK
		rename {k}a {k}a => OK
		renamenx {k}a {k}a => 0
		renamenx {k}a {k}b => 0
		rename {k}a {k}b => OK
		exists {k}a => 0
		get {k}b => "1"
		pttl {k}b => 5000
		renamenx {k}b {k}c => 1
		exists {k}b => 0
		pttl {k}c => 5000
		rename {k}c elsewhere => ` + ErrCrossSlot + `
	`)
}

func TestCopy(t *testing.T) {
	newStore(t).dialogue(`
		copy {k}a {k}b => 0
		copy {k}a {k}a => ERR source and destination objects are the same
		set {k}a 1 ex 10 => OK
		copy {k}a {k}b => 1
		ttl {k}b => 10
		copy {k}a {k}b => 0
		set {k}a 3 => OK
		copy {k}a {k}b replace db 0 => 1
		get {k}b => "3"
		ttl {k}b => -1
		copy {k}a {k}b db 16 => ERR DB index is out of range
		copy {k}a {k}b db x => ERR value is not an integer or out of range
		copy {k}a {k}b db => ERR syntax error
		copy {k}a {k}b replaces => ERR syntax error
	`)
}

// RENAME moves everything that a key holds: siblings, increments, and collections with all their elements.
func TestRenameMovesEveryType(t *testing.T) {
	s := newStore(t)
	s.vset("", "1")
	s.vset("", "2")
	s.dialogue(`
		rename k {k}v => OK
		siblings {k}v => 2
		get {k}v => "2"
		set {k}n 5 => OK
		incrby {k}n 2 => 7
		incr {k}m => 1
		copy {k}n {k}m replace => 1
		incr {k}m => 8
		get {k}n => "7"
		hset {k}h a 1 b 2 => 2
		expire {k}h 10 => 1
		rename {k}h {k}n => OK
		hget {k}n b => "2"
		hlen {k}n => 2
		ttl {k}n => 10
		type {k}n => hash
		exists {k}h => 0
	`)
}

func TestRenameMovesTheSiblingsOfAFormerCounter(t *testing.T) {
	a, b := sides(t)
	a.say("incr k")
	meet("k", a, b)
	a.say("set k older")
	b.now++
	b.say("set k newer")
	meet("k", a, b)
	a.dialogue(`
		rename k {k}j => OK
		siblings {k}j => 2
		get {k}j => "newer"
	`)
}

// An increment that arrives after a rename applies to the old key name, not to the value that was moved.
func TestALateIncrementDoesNotFollowARename(t *testing.T) {
	s := newStore(t)
	s.dialogue(`
		incrby {k}n 5 => 5
		rename {k}n {k}m => OK
		incr {k}n => 1
		rename {k}m {k}n => OK
		get {k}n => "5"
		incr {k}n => 6
	`)
}

func TestSetKeysThatAreNew(t *testing.T) {
	s := newStore(t)
	s.dialogue(`
		msetnx {k}a 1 {k}b 2 {k}a 3 => 1
		get {k}a => "3"
		msetnx {k}c 1 {k}b 2 => 0
		exists {k}c => 0
		msetnx {k}c 1 {k}d => ERR wrong number of arguments for 'msetnx' command
		msetnx {k}c 1 elsewhere 2 => ` + ErrCrossSlot + `
	`)
	if space := s.together(func(space *Space) {
		space.Run(Named("msetnx"), nil, [][]byte{[]byte("{k}e"), []byte("1")})
	}); !space.Conditional || !space.Creates() {
		t.Error("it is no claim")
	}
}

func TestLongestCommonSubsequence(t *testing.T) {
	s := newStore(t)
	s.dialogue(`
		set {k}a ohmytext => OK
		set {k}b mynewtext => OK
		lcs {k}a {k}b => "mytext"
		lcs {k}b {k}a => "mytext"
		lcs {k}a {k}b len => 6
		lcs {k}a {k}c => ""
		lcs {k}c {k}b len => 0
		lcs {k}a {k}b len idx => ERR If you want both the length and indexes, please just use IDX.
		lcs {k}a {k}b minmatchlen => ERR syntax error
		lcs {k}a {k}b minmatchlen x => ERR value is not an integer or out of range
		hset {k}h a 1 => 1
		lcs {k}a {k}h => ERR The specified keys must contain string values
	`)
	for options, want := range map[string]string{
		"idx":                            "[matches:[[[4 7] [5 8]] [[2 3] [0 1]]] len:6]",
		"idx minmatchlen 4 withmatchlen": "[matches:[[[4 7] [5 8] 4]] len:6]",
	} {
		if got := s.across("lcs {k}a {k}b " + options); got != want {
			t.Errorf("%s: %s", options, got)
		}
	}
}

// An increment between Fetch and Leave stays under the old name, and nothing else does.
func TestARenamedCounterIsCountedOnce(t *testing.T) {
	for _, x := range []struct{ before, between, left string }{
		{"incrby k 10", "incr k", `"1"`},
		{"set k 7;incrby k 3", "incr k;incr k", `"2"`},
		{"set k 10", "incr k", `"1"`},
		{"incrby k 10", "get k", "(nil)"},
		{"incrby k 10", "del k;incr k", `"1"`},
		{"incrby k 10", "set k 5;incr k", `"6"`},
		{"set k 100;decrby k 30", "expire k 100", `"70"`},
	} {
		s := newStore(t)
		do := func(lines string) {
			for line := range strings.SplitSeq(lines, ";") {
				words := strings.Fields(line)
				s.do(words[0], words[1], words[2:]...)
			}
		}
		run := func(code Code, args ...[]byte) []byte {
			c := s.try("exists", "k")
			c.Code, c.Args = code, args
			c.Run()
			s.keep(c)
			return c.Reply.Value
		}
		do(x.before)
		counts, rest := FetchedCounts(run(Fetch, WithCounts))
		_, context, _ := Fetched(rest)
		do(x.between)
		for range 2 { // two clients may rename at once
			run(Leave, context, []byte("grename_from"), counts)
			if got := s.do("get", "k"); got != x.left {
				t.Errorf("%s, then %s: %s is left, want %s", x.before, x.between, got, x.left)
			}
		}
		want := map[string]string{`"1"`: "2", `"2"`: "3", `"6"`: "7", `"70"`: "71", "(nil)": "1"}[x.left]
		if got := s.do("incr", "k"); got != want {
			t.Errorf("%s, then %s: it goes on with %s, want %s", x.before, x.between, got, want)
		}
	}
}
