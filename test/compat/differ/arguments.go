package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/zeebo/xxh3"
)

// words makes random arguments.
type words struct {
	tags     []string // hash tags of the world's keys
	tag      int      // that of the call's keys; -1: each key has any
	compared int      // ends so far: see setApart
	letters  []string // the types that a KEY may have; nil: all
	careful  bool     // no argument is junk, and no two relative TTLs are close
}

// types are the letters that keys of one type begin with, by the argument that asks for one. All members of a LEXICON
// have one score: of others Redis does not say what ranges of members are. All scores of a GEO are places.
var types = map[string]string{"STR": "s", "HASH": "h", "SET": "t", "ZSET": "z", "LIST": "l", "STREAM": "x", "BITS": "b",
	"HLL": "p", "GEO": "g",
	"LEXICON": "0"}

// junk is what a careless client sends.
var junk = []string{"", "abc", "1.5", " 1", "1 ", "+1", "-0", "00", "9223372036854775807", "-9223372036854775808",
	"9223372036854775808", "1e400", "nan", "inf", "-inf", "0x10",
	"a b", "nx", "xx", "gt", "ch", "count", "limit", "withscores", "get", "*", "-", "+", "(1", "[a", "$"}

// tokens are the few values that comparisons use, so that they often match.
var tokens = []string{"", "1", "token", strings.Repeat("long token ", 500)}

var makers = map[string]func(r *rand.Rand) string{
	"VALUE": value,
	"TOKEN": func(r *rand.Rand) string { return one(r, tokens...) },
	"DIGEST": func(r *rand.Rand) string {
		return fmt.Sprintf(one(r, "%016x", "%016X"), xxh3.HashString(one(r, tokens...)))
	},
	"NEARID": func(r *rand.Rand) string { return strconv.Itoa(1 + r.IntN(8)) },
	"INT":    func(r *rand.Rand) string { return whole(r, 100) },
	"FLOAT":  decimal,
	"INDEX":  func(r *rand.Rand) string { return whole(r, 8) },
	"COUNT":  func(r *rand.Rand) string { return strconv.Itoa(r.IntN(6)) },
	"SIGNED": func(r *rand.Rand) string { return whole(r, 6) },
	"FIELD":  func(r *rand.Rand) string { return "f" + strconv.Itoa(r.IntN(12)) },
	"MEMBER": member,
	"SCORE":  score,
	"BOUND":  func(r *rand.Rand) string { return one(r, "", "", "(") + score(r) },
	"LEX":    func(r *rand.Rand) string { return one(r, "-", "+", "["+member(r), "("+member(r)) },
	"PATTERN": func(r *rand.Rand) string {
		return one(r, "*", "m*", "?1", "[a-m]*", "*1*", "[^m]*", "f\\1", "{*", "*s*")
	},
	"TTL": func(r *rand.Rand) string { return strconv.Itoa(one(r, 100, 1000, 1100, 5000, 100000, -1, 0)) },
	// No whole seconds: which of two ends is later must not depend on the millisecond in which they were set.
	"MILLIS": func(r *rand.Rand) string { return strconv.Itoa(one(r, 100300, 1000300, 1100300, 100000300, -1, 0)) },
	"AT":     func(r *rand.Rand) string { return strconv.Itoa(one(r, 1, 4000000000, 4000000001, 4100000000)) },
	// SET with an end in the past leaves a key that Redis counts until it finds it, up to 100 ms later.
	"LATER":   func(r *rand.Rand) string { return strconv.Itoa(one(r, 4000000000, 4100000000)) },
	"LATERMS": func(r *rand.Rand) string { return strconv.Itoa(one(r, 4000000000000, 4100000000000)) },
	"ATMS": func(r *rand.Rand) string {
		return strconv.Itoa(one(r, 1, 4000000000000, 4000000000001, 4100000000000))
	},
	"ID": func(r *rand.Rand) string {
		return one(r, strconv.Itoa(1+r.IntN(30)), fmt.Sprintf("%d-%d", r.IntN(30), r.IntN(4)),
			fmt.Sprintf("%d-*", 1+r.IntN(30)))
	},
	"GROUP":    func(r *rand.Rand) string { return one(r, "g1", "g1", "g2") },
	"CONSUMER": func(r *rand.Rand) string { return one(r, "anna", "ben") },
	"FROM": func(r *rand.Rand) string {
		return one(r, "-", "+", strconv.Itoa(r.IntN(30)), fmt.Sprintf("(%d-%d", r.IntN(30), r.IntN(4)))
	},
	"OFFSET": func(r *rand.Rand) string { return strconv.Itoa(r.IntN(300)) },
	"BIT":    func(r *rand.Rand) string { return strconv.Itoa(r.IntN(2)) },
	"FIELDBY": func(r *rand.Rand) string {
		return one(r, "u", "i") + strconv.Itoa(one(r, 1, 4, 8, 16, 31, 63, 64, 65))
	},
	"BITAT":  func(r *rand.Rand) string { return one(r, "", "#") + strconv.Itoa(r.IntN(20)) },
	"LON":    func(r *rand.Rand) string { return strconv.FormatFloat(r.Float64()*20-10, 'f', 4, 64) },
	"LAT":    func(r *rand.Rand) string { return strconv.FormatFloat(r.Float64()*20+30, 'f', 4, 64) },
	"RADIUS": func(r *rand.Rand) string { return strconv.Itoa(r.IntN(2000)) },
	"UNIT":   func(r *rand.Rand) string { return one(r, "m", "km", "ft", "mi", "km", "km") },
	"WEIGHT": func(r *rand.Rand) string { return one(r, "1", "2", "-1", "0.5", "0", "inf") },
}

// perSecond gives the unit of the arguments that are relative TTLs.
var perSecond = map[string]int{"TTL": 1, "MILLIS": 1000}

// phrases make several arguments at once, and never junk.
var phrases = map[string]func(r *rand.Rand) []string{
	"MANYFIELDS": func(r *rand.Rand) (pairs []string) { // enough for a tree in shoal, and some for a table in Redis
		for i := range one(r, 30, 30, 150) {
			pairs = append(pairs, "f"+strconv.Itoa(i), member(r))
		}
		return pairs
	},
	"LAST": func(*rand.Rand) []string { return []string{"+"} },
	// The servers' dumps differ, so each restores its own.
	"RESTORING": func(*rand.Rand) []string {
		return []string{"local dump = redis.call('dump', KEYS[1]) " +
			"return dump and redis.call('restore', KEYS[2], 0, dump, 'replace')", "2"}
	},
}

// spoiled returns a count, or once in a while something else.
func (w *words) spoiled(r *rand.Rand, count string) string {
	if !w.careful && r.IntN(30) == 0 {
		return one(r, "0", "-1", "1", "2", "9", "abc", "", "9223372036854775807")
	}
	return count
}

func one[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

// pick makes an argument of a kind. One of 60 is not what it should be.
func (w *words) pick(r *rand.Rand, kind string) string {
	if kind == "KEY" && w.letters != nil {
		return w.key(r, one(r, w.letters...))
	}
	if kind == "KEY" {
		return w.key(r, one(r, "s", "h", "t", "z", "l", "x", "b", "p"))
	}
	if letter, ok := types[kind]; ok {
		if r.IntN(40) == 0 && kind != "LEXICON" && kind != "GEO" {
			return w.pick(r, "KEY")
		}
		return w.key(r, letter)
	}
	if unit := perSecond[kind]; w.careful && unit > 0 && r.IntN(8) != 0 {
		return strconv.Itoa(unit * 1000 * (1 + r.IntN(1_000_000)))
	} else if w.careful && unit > 0 {
		return one(r, "0", "-1")
	}
	if !w.careful && r.IntN(60) == 0 {
		if s := one(r, junk...); kind != "ID" && kind != "NEARID" || s != "*" { // which is the moment
			return s
		}
	}
	make := makers[kind]
	if make == nil {
		panic("no argument is called " + kind)
	}
	return make(r)
}

func (w *words) key(r *rand.Rand, letter string) string {
	tag := w.tag
	if tag < 0 {
		tag = r.IntN(len(w.tags))
	}
	return letter + strconv.Itoa(r.IntN(3)) + w.tags[tag]
}

func value(r *rand.Rand) string {
	switch r.IntN(8) {
	case 0, 1:
		return strconv.Itoa(r.IntN(200) - 50)
	case 2:
		return decimal(r)
	case 3:
		return strings.Repeat(member(r), r.IntN(30))
	case 4:
		if r.IntN(10) == 0 {
			return strings.Repeat("long ", r.IntN(2000))
		}
		return string([]byte{byte(r.Uint32()), byte(r.Uint32()), 0, byte(r.Uint32())})
	}
	return member(r)
}

func member(r *rand.Rand) string {
	if r.IntN(3) == 0 {
		return strconv.Itoa(r.IntN(12))
	}
	return one(r, "m", "a", "b", "long member of a set ") + strconv.Itoa(r.IntN(8))
}

func whole(r *rand.Rand, limit int) string { return strconv.Itoa(r.IntN(2*limit+1) - limit) }

func decimal(r *rand.Rand) string {
	return one(r, whole(r, 20), strconv.FormatFloat(r.NormFloat64()*100, 'f', r.IntN(6), 64), "3.0e3", "0.1", "1e17")
}

func score(r *rand.Rand) string {
	return one(r, whole(r, 10), whole(r, 10), whole(r, 10), "1.5", "-2.25", "inf", "-inf", "1e20")
}
