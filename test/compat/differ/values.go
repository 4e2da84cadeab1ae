package main

import (
	"slices"
	"strconv"
	"strings"
)

// valueForm describes the values that a seed starts with, and restores from time to time.
type valueForm struct {
	elements    int  // of a collection
	padding     int  // bytes added to each element
	stringBytes int  // of a string
	patched     bool // strings are changed in place
	heavy       bool // a program with lowered thresholds writes whole collections outside the tick
	onDisk      bool // checkpoints move the values to disk
}

// valueType builds the commands that add elements to a key, and remove one.
type valueType struct {
	add    func(key string, elements []string) []string
	remove func(key, element string) []string // nil: only the whole key can be removed
}

// valueTypes are indexed by the first letter of a key.
var valueTypes = map[byte]valueType{
	's': {add: adder("append", nil)},
	'b': {add: adder("append", nil)},
	'p': {add: adder("pfadd", nil)},
	'h': {add: adder("hset", func(e string, i int) []string { return []string{e, strconv.Itoa(i)} }),
		remove: func(key, e string) []string { return []string{"hdel", key, e} }},
	't': {add: adder("sadd", nil), remove: func(key, e string) []string { return []string{"srem", key, e} }},
	'z': {add: adder("zadd", func(e string, i int) []string { return []string{strconv.Itoa(i%40 - 20), e} }),
		remove: func(key, e string) []string { return []string{"zrem", key, e} }},
	'l': {add: adder("rpush", nil), remove: func(key, _ string) []string { return []string{"rpop", key} }},
	'x': {add: func(key string, elements []string) []string {
		return append([]string{"eval", addEntries, "1", key}, elements...)
	}},
}

// addEntries appends entries to a stream, with IDs that follow from the numbers in their names.
const addEntries = "for _, e in ipairs(ARGV) do " +
	"redis.call('xadd', KEYS[1], '9-' .. (e:match('^f(%d+)') or 1000 + e:match('%d+')), 'f', e) end return 1"

// adder builds a command that takes the arguments that expand gives for each element. nil means the element itself.
func adder(command string, expand func(element string, i int) []string) func(string, []string) []string {
	return func(key string, elements []string) []string {
		args := []string{command, key}
		if expand == nil {
			return append(args, elements...)
		}
		for i, e := range elements {
			args = append(args, expand(e, i)...)
		}
		return args
	}
}

// fillAll gives two of the three keys of each type the scenario's form.
func (g *generator) fillAll() {
	for _, letter := range slices.Compact(slices.Clone(g.words.letters)) {
		for _, tag := range g.words.tags {
			g.fill(letter + "0" + tag)
			g.fill(letter + "1" + tag)
		}
	}
	if g.values.onDisk {
		g.add(checkpoint{})
	}
}

func refill(g *generator) {
	g.fill(g.key())
	if g.values.onDisk && g.IntN(4) == 0 {
		g.add(checkpoint{})
	}
}

// fill replaces a key with a value of the scenario's form.
func (g *generator) fill(key string) {
	v := g.values
	commands := [][]string{{"del", key}}
	if key[0] == 's' || key[0] == 'b' {
		commands = append(commands, []string{"set", key, g.text(max(8, v.stringBytes))})
		if v.patched {
			commands = append(commands, []string{"setrange", key, strconv.Itoa(g.IntN(v.stringBytes)), g.text(20)})
		}
	} else {
		elements := make([]string, max(5, v.elements))
		if key[0] == 'p' && v.patched {
			elements = make([]string, 3000) // enough for the dense encoding
		}
		for i := range elements {
			elements[i] = "f" + strconv.Itoa(i) + g.text(v.padding*min(1, i/12)) // the first 12 are those of FIELD
		}
		commands = append(commands, valueTypes[key[0]].add(key, elements))
	}
	r := request{client: 0} // which no ACL restricts
	for _, args := range commands {
		r.units = append(r.units, unit{calls: []call{{args: args}}})
	}
	g.add(r)
}

// text returns random letters.
func (g *generator) text(length int) string {
	var b strings.Builder
	for range length {
		b.WriteByte(byte('a' + g.IntN(26)))
	}
	return b.String()
}
