//go:build linux

package main

import (
	"fmt"
	"strconv"
)

// collection is a type whose elements a dataset has instead of keys with strings: so many stand in each key. The i-th
// element's name is that of the i-th key elsewhere.
type collection struct {
	write, read string // commands on one element
}

var collectionsOf = map[string]collection{
	"hash":  {"HSET", "HGET"},
	"set":   {"SADD", "SISMEMBER"},
	"zset":  {"ZADD", "ZSCORE"},
	"queue": {"LPUSH", "RPOP"}, // reads take what writes have put
	"whole": {"HSET", "HGETALL"},
}

// holder is the name of the key that has an element.
func (d dataset) holder(b []byte, element uint32) []byte {
	if d.Each == 0 {
		return appendKey(b, element)
	}
	return appendDigits(append(b, "all:"...), element/uint32(d.Each), keySize-len("all:"))
}

func appendText(b, text []byte) []byte {
	b = strconv.AppendInt(append(b, '$'), int64(len(text)), 10)
	return append(append(append(b, "\r\n"...), text...), "\r\n"...)
}

// appendElement adds a command on one element of a collection.
func (r *requests) appendElement(b []byte, v verb, element uint32) []byte {
	args := r.onElement(v, element)
	b = fmt.Appendf(b, "*%d\r\n", len(args))
	for _, a := range args {
		b = appendText(b, a)
	}
	return b
}

// onElement is a command on one element of a collection, its name first.
func (r *requests) onElement(v verb, element uint32) [][]byte {
	c, name := collectionsOf[r.data.Type], appendKey(nil, element)
	args := [][]byte{[]byte(c.read), r.data.holder(nil, element), name}
	if v == set {
		args[0] = []byte(c.write)
	}
	switch {
	case r.data.Type == "set" && v == set && r.loaded: // to add a member that is there would write nothing
		args[2] = strconv.AppendUint([]byte("new:"), r.rng.Uint64(), 16)
	case r.data.Type == "zset" && v == set:
		args = [][]byte{args[0], args[1], strconv.AppendUint(nil, r.rng.Uint64()%1_000_000, 10), name}
	case (r.data.Type == "hash" || r.data.Type == "whole") && v == set:
		args = append(args, r.values.append(nil, element, r.rng.Uint64()))
	case r.data.Type == "queue" && v == set:
		args[2] = r.values.append(nil, element, r.rng.Uint64())
	case (r.data.Type == "queue" || r.data.Type == "whole") && v == get:
		args = args[:2]
	}
	return args
}

// acceptElement checks one reply to such a command. elem is how many elements of it came before.
func (r *requests) acceptElement(x reply, v verb, element uint32, elem int) (good, complete bool) {
	switch {
	case v == set:
		return x.kind == ':', true
	case r.data.Type == "whole":
		want := 2 * r.data.Each
		return elem == 0 && x.kind == '*' && x.n == want || elem > 0 && x.kind == '$' && x.n >= 0, elem == want
	case r.data.Type == "set":
		return x.kind == ':' && x.n == 1, true
	case r.data.Type == "hash":
		return x.kind == '$' && r.values.check(x.body, element), true
	case r.data.Type == "queue":
		return x.kind == '$', true // it may be empty for a moment
	}
	return x.kind == '$' && x.n > 0, true
}
