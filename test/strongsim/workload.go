package strongsim

import (
	"bytes"
	"strconv"
	"strings"
)

// The scripts. A transfer computes its second key, and leaves a receipt.
const (
	transferScript = `if tonumber(redis.call('get', KEYS[1]) or 0) < -20 then return 'overdrawn' end ` +
		`redis.call('set', 'r', ARGV[3]) ` +
		`return {redis.call('incrby', KEYS[1], '-' .. ARGV[2]), redis.call('incrby', 'a' .. ARGV[1], ARGV[2])}`
	longTransferScript = `for i = 1, 3000 do end ` + transferScript
	listScript         = `local names = redis.call('keys', '*') table.sort(names) ` +
		`redis.call('set', KEYS[1], ARGV[1]) return names`
)

const watchedKey, mixedKey = "w", "m"

// elementNames are the fields of hashes, and most members of sorted sets.
var elementNames = strings.Fields("f0 f1 f2 f3 f4 f5 f6 f7 f8 f9")

// family is a kind of client traffic.
type family struct {
	draw  func(d drawing) [][]string
	audit [][]string // reads all of its keys
}

var families = []family{
	{drawing.strings, commands("get s0", "get s1")},
	{drawing.counter, commands("get n")},
	{drawing.accounts, commands("get a0", "get a1", "get a2", "get r", "get w")},
	{drawing.expiring, commands("get e0", "get e1", "pexpiretime e0", "pexpiretime e1")},
	{func(d drawing) [][]string { return one(d.text("t")) }, commands("get t")},
	{func(d drawing) [][]string { return one(d.list("l")) }, one(readList("l"))},
	{func(d drawing) [][]string { return one(d.hash("h")) }, one(readHash("h"))},
	{func(d drawing) [][]string { return one(d.sortedSet("z")) }, one(readSortedSet("z"))},
	{func(d drawing) [][]string { return one(d.stream("x")) }, one(readStream("x"))},
	{drawing.mixed, [][]string{
		{"get", mixedKey}, readList(mixedKey), readHash(mixedKey), readSortedSet(mixedKey), readStream(mixedKey),
	}},
	{drawing.database, commands("get s0", "get e0", "get e1")},
}

// Indexes of families.
const (
	accountsFamily = 2 // its clients also use WATCH
	listFamily     = 5
)

func one(words []string) [][]string { return [][]string{words} }

func commands(lines ...string) (list [][]string) {
	for _, line := range lines {
		list = append(list, strings.Fields(line))
	}
	return list
}

func readList(key string) []string      { return []string{"lrange", key, "0", "-1"} }
func readHash(key string) []string      { return append([]string{"hmget", key}, elementNames...) }
func readSortedSet(key string) []string { return []string{"zrange", key, "0", "-1", "withscores"} }
func readStream(key string) []string    { return []string{"xrange", key, "-", "+"} }

// valueOf returns the value that an operation writes, if any. Its end is marked, because SETRANGE cuts values.
func valueOf(id int) string { return "v" + strconv.Itoa(id) + "." }

// valuesIn calls f with the ID of each operation whose value is in the bytes.
func valuesIn(b []byte, f func(id int)) {
	for part := range bytes.SplitSeq(b, []byte("v")) {
		digits, _, ended := bytes.Cut(part, []byte("."))
		if !ended || len(digits) == 0 || digits[0] > '9' {
			continue
		}
		if id, err := strconv.Atoi(string(digits)); err == nil {
			f(id)
		}
	}
}

// drawing draws the commands of one operation.
type drawing struct {
	random
	value string // that no other operation writes; see valueOf
	now   int64
}

func (d drawing) number(least, most int) string { return strconv.Itoa(d.between(least, most)) }
func (d drawing) deadline() string {
	return decimal(d.now + int64(d.between(5, pick(d.random, 60, 200, 900))))
}

func (d drawing) strings() [][]string {
	key := pick(d.random, "s0", "s1")
	return pick(d.random,
		one([]string{"set", key, d.value}), one([]string{"set", key, d.value, "nx"}), one([]string{"del", key}),
		one([]string{"get", key}), [][]string{{"set", "s0", d.value}, {"set", "s1", d.value}},
		commands("get s0", "get s1"), commands("rename s0 s1"), commands("rename s1 s0"), commands("incrby s1 1"))
}

func (d drawing) counter() [][]string {
	if d.percent(35) {
		return commands("get n")
	}
	return commands("incrby n 1")
}

func (d drawing) accounts() [][]string {
	if d.percent(30) {
		return commands("get a0", "get a1", "get a2")
	}
	text := pick(d.random, transferScript, transferScript, transferScript, longTransferScript)
	return one([]string{"eval", text, "1", "a" + d.number(0, 2), d.number(0, 2), d.number(1, 9), d.value})
}

// transaction draws the commands that follow WATCH.
func (d drawing) transaction() [][]string {
	amount, write := d.number(1, 9), []string{"set", watchedKey, d.value}
	if d.percent(10) {
		write = []string{"del", watchedKey}
	}
	return [][]string{write, {"incrby", "a0", "-" + amount}, {"incrby", "a1", amount}}
}

func (d drawing) expiring() [][]string {
	key := pick(d.random, "e0", "e1")
	if d.percent(55) {
		return pick(d.random, commands("get "+key), commands("get e0", "get e1"))
	}
	return one(pick(d.random,
		[]string{"set", key, d.value, "pxat", d.deadline()}, []string{"set", key, d.value, "pxat", d.deadline()},
		[]string{"set", key, d.value, "nx"}, []string{"pexpireat", key, d.deadline()}, []string{"persist", key}))
}

func (d drawing) text(key string) []string {
	if d.percent(4) {
		return []string{"del", key}
	}
	text := strings.Repeat(d.value, d.between(1, 12))
	return pick(d.random, []string{"append", key, text}, []string{"setrange", key, d.number(0, 90), text},
		[]string{"get", key})
}

func (d drawing) list(key string) []string {
	push := []string{"rpush", key}
	for i := range d.between(1, 5) {
		push = append(push, d.value+strconv.Itoa(i))
	}
	return pick(d.random, push, []string{"lpop", key, d.number(1, 5)}, []string{"blpop", key, "0"}, readList(key))
}

func (d drawing) hash(key string) []string {
	set, remove := []string{"hset", key}, []string{"hdel", key}
	for range d.between(1, 6) {
		set = append(set, pick(d.random, elementNames...), d.value)
		remove = append(remove, pick(d.random, elementNames...), pick(d.random, elementNames...))
	}
	expire := []string{"hpexpireat", key, d.deadline(), "fields", "1", pick(d.random, elementNames...)}
	return pick(d.random, set, set, remove, expire, readHash(key), readHash(key))
}

func (d drawing) sortedSet(key string) []string {
	add := []string{"zadd", key, d.number(1, 999), d.value}
	for range d.between(0, 4) {
		add = append(add, d.number(1, 999), pick(d.random, elementNames...))
	}
	return pick(d.random, add, []string{"zpopmin", key, d.number(1, 5)}, readSortedSet(key))
}

func (d drawing) stream(key string) []string {
	if d.percent(12) {
		return []string{"xtrim", key, "maxlen", d.number(0, 4)}
	}
	add := []string{"xadd", key, "*", "f", d.value}
	return pick(d.random, add, add, readStream(key))
}

// mixed aims commands for all kinds at one key, so that many fail, depending on the state.
func (d drawing) mixed() [][]string {
	if d.percent(60) {
		return one(pick(d.random, d.text, d.list, d.list, d.hash, d.sortedSet, d.stream)(mixedKey))
	}
	return one(pick(d.random, []string{"del", mixedKey}, []string{"del", mixedKey}, []string{"incrby", mixedKey, "1"},
		[]string{"pexpireat", mixedKey, d.deadline()},
		[]string{"rename", pick(d.random, "l", "h", "z", "t"), mixedKey}))
}

func (d drawing) database() [][]string {
	if d.percent(50) {
		return d.expiring()
	}
	if d.percent(15) {
		return commands("flushdb")
	}
	return one(pick(d.random, []string{"dbsize"}, []string{"scan"}, []string{"eval", listScript, "1", "s0", d.value}))
}
