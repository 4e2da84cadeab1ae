package strongsim

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"
)

// This file is the specification: a small Redis that shares no code with the product. A reply is its values, separated
// by spaces. An error is its prefix, after a minus.

// keyNames are all keys that clients use, in alphabetical order.
var keyNames = [...]string{"a0", "a1", "a2", "e0", "e1", "h", "l", "m", "n", "r", "s0", "s1", "t", "w", "x", "z"}

const null, wrongType = "nil", "-WRONGTYPE"

// value is the value of a key. It is not changed once a keyspace has it.
type value struct {
	kind    string // as TYPE replies
	text    string
	items   []item // hashes: by name; sorted sets: by score
	expires int64  // 0: never
	sum     uint64
}

// item is an element of a collection. number is a score, or the deadline of a field.
type item struct {
	name, text string
	number     int64
}

// keyspace is the content of a database, indexed like keyNames. nil is a missing key.
type keyspace [len(keyNames)]*value

func keyIndex(name string) int { return slices.Index(keyNames[:], name) }

// put stores a value, or deletes the key if the value is nil or an empty collection.
func (k *keyspace) put(key string, v *value) {
	if v == nil || len(v.items) == 0 && v.kind != "string" && v.kind != "stream" {
		k[keyIndex(key)] = nil
		return
	}
	v.sum = mix(mix(xxhash.Sum64String(key+v.kind), xxhash.Sum64String(v.text)), uint64(v.expires))
	for _, x := range v.items {
		v.sum = mix(mix(mix(v.sum, xxhash.Sum64String(x.name)), xxhash.Sum64String(x.text)), uint64(x.number))
	}
	k[keyIndex(key)] = v
}

func mix(a, b uint64) uint64 {
	x := (a ^ b<<1 ^ b>>63) * 0x9e3779b97f4a7c15
	return x ^ x>>29 + b
}

// edit returns a copy of a key's value, or an empty value if the key is missing. It is nil for a key of another kind.
func (k *keyspace) edit(key, kind string) *value {
	switch v := k[keyIndex(key)]; {
	case v == nil:
		return &value{kind: kind}
	case v.kind == kind:
		return &value{kind: kind, text: v.text, items: slices.Clone(v.items), expires: v.expires}
	}
	return nil
}

// deadlines returns the times at which a value or one of its fields expires.
func (v *value) deadlines() (list []int64) {
	if v.expires != 0 {
		list = append(list, v.expires)
	}
	for _, x := range v.items {
		if v.kind == "hash" && x.number != 0 {
			list = append(list, x.number)
		}
	}
	return list
}

// expire removes what has expired of an existing key at a time.
func (k *keyspace) expire(key string, now int64) {
	v := k.edit(key, k[keyIndex(key)].kind)
	if v.expires != 0 && v.expires <= now {
		v = nil
	} else if v.kind == "hash" {
		v.items = slices.DeleteFunc(v.items, func(x item) bool { return x.number != 0 && x.number <= now })
	}
	k.put(key, v)
}

func (k *keyspace) names() (list []string) {
	for i, v := range k {
		if v != nil {
			list = append(list, keyNames[i])
		}
	}
	return list
}

// run executes a command and returns its reply.
func (k *keyspace) run(words ...string) string {
	name := words[0]
	switch name {
	case "flushdb":
		*k = keyspace{}
		return null
	case "dbsize":
		return strconv.Itoa(len(k.names()))
	case "scan":
		return strings.Join(k.names(), " ")
	case "eval":
		return k.runScript(words[1], words[3], words[4:])
	}
	key, args := words[1], words[2:]
	c, typed := typedCommands[name]
	if !typed {
		return k.runUntyped(name, key, args)
	}
	exists, v := k[keyIndex(key)] != nil, k.edit(key, c.kind)
	switch {
	case v == nil:
		return wrongType
	case !exists && c.missing != "":
		return c.missing
	}
	reply := c.run(v, args)
	if c.writes && !strings.HasPrefix(reply, "-ERR") {
		k.put(key, v)
	}
	return reply
}

// runUntyped executes a command that works on a key of any kind.
func (k *keyspace) runUntyped(name, key string, args []string) string {
	old := k[keyIndex(key)]
	if name == "set" {
		v := &value{kind: "string", text: args[0]}
		if len(args) == 2 && old != nil { // NX
			return null
		} else if len(args) == 3 { // PXAT
			v.expires = number(args[2])
		}
		k.put(key, v)
		return "OK"
	}
	if old == nil {
		return cmp.Or(map[string]string{"pexpiretime": "-2", "rename": "-ERR"}[name], "0")
	}
	v := k.edit(key, old.kind)
	switch name {
	case "del":
		v = nil
	case "pexpireat":
		v.expires = number(args[0])
	case "persist":
		v.expires = 0
		if old.expires == 0 {
			return "0"
		}
	case "pexpiretime":
		return decimal(cmp.Or(v.expires, -1))
	case "rename":
		k.put(key, nil)
		k.put(args[0], v)
		return "OK"
	}
	k.put(key, v)
	return "1"
}

// runScript has the effect of one of the scripts in workload.go.
func (k *keyspace) runScript(text, key string, args []string) string {
	switch text {
	case transferScript, longTransferScript:
		if k[keyIndex(key)] != nil && number(k.run("get", key)) < -20 {
			return "overdrawn"
		}
		k.run("set", "r", args[2])
		return k.run("incrby", key, "-"+args[1]) + " " + k.run("incrby", "a"+args[0], args[1])
	case listScript:
		names := k.run("scan")
		k.run("set", key, args[0])
		return names
	}
	panic("unknown script")
}

// typedCommands are the commands for one kind of value.
var typedCommands = map[string]struct {
	kind    string
	writes  bool
	missing string // the reply for a missing key, unless that counts as an empty value
	run     func(v *value, args []string) string
}{
	"get":        {"string", false, null, func(v *value, _ []string) string { return v.text }},
	"incrby":     {"string", true, "", (*value).increment},
	"append":     {"string", true, "", func(v *value, a []string) string { return v.write(len(v.text), a[0]) }},
	"setrange":   {"string", true, "", func(v *value, a []string) string { return v.write(count(a[0]), a[1]) }},
	"rpush":      {"list", true, "", (*value).push},
	"lpop":       {"list", true, null, (*value).pop},
	"blpop":      {"list", true, null, func(v *value, _ []string) string { return v.pop([]string{"1"}) }},
	"lrange":     {"list", false, "", (*value).list},
	"hset":       {"hash", true, "", (*value).setFields},
	"hdel":       {"hash", true, "", (*value).deleteFields},
	"hmget":      {"hash", false, "", (*value).getFields},
	"hpexpireat": {"hash", true, "", (*value).expireField},
	"zadd":       {"zset", true, "", (*value).addMembers},
	"zpopmin":    {"zset", true, "", (*value).pop},
	"zrange":     {"zset", false, "", (*value).list},
	"xadd":       {"stream", true, "", (*value).addEntry},
	"xtrim":      {"stream", true, "0", (*value).trim},
	"xrange":     {"stream", false, "", (*value).list},
}

func (v *value) increment(args []string) string {
	n, err := strconv.ParseInt(cmp.Or(v.text, "0"), 10, 64)
	if err != nil {
		return "-ERR"
	}
	v.text = decimal(n + number(args[0]))
	return v.text
}

func (v *value) write(at int, text string) string {
	padded := v.text + strings.Repeat("\x00", max(0, at+len(text)-len(v.text)))
	v.text = padded[:at] + text + padded[at+len(text):]
	return strconv.Itoa(len(v.text))
}

func (v *value) push(args []string) string {
	for _, text := range args {
		v.items = append(v.items, item{text: text})
	}
	return strconv.Itoa(len(v.items))
}

func (v *value) pop(args []string) string {
	n := min(count(args[0]), len(v.items))
	taken := value{kind: v.kind, items: v.items[:n]}
	v.items = v.items[n:]
	return taken.list(nil)
}

func (v *value) list([]string) string {
	var words []string
	for _, x := range v.items {
		switch v.kind {
		case "zset":
			words = append(words, x.name, decimal(x.number))
		case "stream":
			words = append(words, x.name, x.text)
		default:
			words = append(words, x.text)
		}
	}
	return strings.Join(words, " ")
}

func (v *value) find(name string) int {
	return slices.IndexFunc(v.items, func(x item) bool { return x.name == name })
}

// remove deletes an element, and returns how many it has deleted.
func (v *value) remove(name string) int {
	at := v.find(name)
	if at < 0 {
		return 0
	}
	v.items = slices.Delete(v.items, at, at+1)
	return 1
}

func (v *value) setFields(args []string) string {
	added := 0
	for pair := range slices.Chunk(args, 2) {
		added += 1 - v.remove(pair[0])
		v.items = append(v.items, item{name: pair[0], text: pair[1]})
	}
	slices.SortFunc(v.items, func(a, b item) int { return cmp.Compare(a.name, b.name) })
	return strconv.Itoa(added)
}

func (v *value) deleteFields(names []string) string {
	deleted := 0
	for _, name := range names {
		deleted += v.remove(name)
	}
	return strconv.Itoa(deleted)
}

func (v *value) getFields(names []string) string {
	words := make([]string, len(names))
	for i, name := range names {
		words[i] = null
		if v.find(name) >= 0 {
			words[i] = v.items[v.find(name)].text
		}
	}
	return strings.Join(words, " ")
}

// expireField takes a deadline, "fields", "1" and a field.
func (v *value) expireField(args []string) string {
	at := v.find(args[3])
	if at < 0 {
		return "-2"
	}
	v.items[at].number = number(args[0])
	return "1"
}

func (v *value) addMembers(args []string) string {
	added := 0
	for pair := range slices.Chunk(args, 2) {
		added += 1 - v.remove(pair[1])
		v.items = append(v.items, item{name: pair[1], number: number(pair[0])})
	}
	slices.SortFunc(v.items, func(a, b item) int {
		return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.name, b.name))
	})
	return strconv.Itoa(added)
}

// addEntry takes "*", a field and a value. Replies leave out the IDs of entries, which depend on the time.
func (v *value) addEntry(args []string) string {
	v.items = append(v.items, item{name: args[1], text: args[2]})
	return ""
}

// trim takes "maxlen" and a length.
func (v *value) trim(args []string) string {
	n := max(0, len(v.items)-count(args[1]))
	v.items = v.items[n:]
	return strconv.Itoa(n)
}

func number(text string) int64 { return must(strconv.ParseInt(text, 10, 64)) }
func count(text string) int    { return int(number(text)) }
func decimal(n int64) string   { return strconv.FormatInt(n, 10) }

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}
