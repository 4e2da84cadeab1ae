package types

import (
	"strconv"

	"shoal/internal/causal"
	"shoal/internal/rdb"
)

// This file computes the encoding that Redis would use for a value. OBJECT ENCODING reports it, and HSCAN, SSCAN and
// ZSCAN return a collection with a compact encoding in one call.

// maxEmbstrLen is the length of the longest string that Redis encodes as embstr.
const maxEmbstrLen = 44

// withEncodingLimits is Command.WithSettings of OBJECT ENCODING, which has no arguments of its own.
func withEncodingLimits(s *Settings, _ [][]byte) (args [][]byte) {
	for i := HashEntries; i <= ListSize; i++ {
		args = append(args, strconv.AppendInt(nil, s[i], 10))
	}
	return args
}

// encodingLimits reads the arguments that withEncodingLimits made, if there are any.
func encodingLimits(args [][]byte) *Settings {
	s := DefaultSettings
	for i := HashEntries; i <= ListSize && len(args) > 0; i, args = i+1, args[1:] {
		s[i], _ = ParseInt(args[0])
	}
	return &s
}

func encoding(c *Call) {
	switch v := c.shown(); {
	case v == nil:
	case !v.Kind.Known():
		c.bulk([]byte("unknown"))
	case v.Kind == causal.KindList:
		if e, ok := c.read(v.Kind); ok {
			c.bulk([]byte(listEncoding(e, encodingLimits(c.Args)[ListSize])))
		}
	case v.Kind == causal.KindStream:
		c.bulk([]byte("stream"))
	case v.Kind.Element():
		if e, ok := c.read(v.Kind); ok {
			c.bulk([]byte(e.encoding(encodingLimits(c.Args))))
		}
	case isInt(v.Payload):
		c.bulk([]byte("int"))
	case len(v.Payload) <= maxEmbstrLen:
		c.bulk([]byte("embstr"))
	default:
		c.bulk([]byte("raw"))
	}
}

func (e *elements) encoding(limits *Settings) string {
	switch {
	case isIntset(e, limits):
		return "intset"
	case e.compact(limits) && (timedFields{e}).hasDeadlines():
		return "listpackex"
	case e.compact(limits):
		return "listpack"
	case e.kind == causal.KindSortedSet:
		return "skiplist"
	}
	return "hashtable"
}

// compact reports whether Redis would encode the collection as a listpack or, if it is a set, as an intset.
func (e *elements) compact(limits *Settings) bool {
	most, longest := limits[HashEntries], limits[HashValue]
	switch e.kind {
	case causal.KindSet:
		if isIntset(e, limits) {
			return true
		}
		most, longest = limits[SetEntries], limits[SetValue]
	case causal.KindSortedSet:
		most, longest = limits[SortedSetEntries], limits[SortedSetValue]
	}
	if int64(e.len()) > most {
		return false
	}
	for name, value := range e.all {
		if int64(len(name)) > longest || e.kind == causal.KindHash && int64(len(value)) > longest {
			return false
		}
	}
	return true
}

// isIntset reports whether a collection is a set that Redis would encode as an intset.
func isIntset(e *elements, limits *Settings) bool {
	if e.kind != causal.KindSet || int64(e.len()) > limits[IntsetEntries] {
		return false
	}
	for name := range e.all {
		if !isInt(name) {
			return false
		}
	}
	return true
}

// listEncoding returns the encoding of a list, given list-max-listpack-size. The values -1 to -5 of that setting limit
// a listpack to 4 to 64 KiB. Other values limit its items, and its size to 8 KiB.
func listEncoding(e *elements, limit int64) string {
	room := 8 << 10
	if limit < 0 {
		room = 2 << 10 << -max(limit, -5)
	} else if int64(e.len()) > max(limit, 1) {
		return "quicklist"
	}
	room -= rdb.EmptyListpack
	for _, value := range e.all {
		if n, ok := ParseInt(value); ok {
			room -= rdb.ListpackInteger(n)
		} else {
			room -= rdb.ListpackString(len(value))
		}
		if room < 0 {
			return "quicklist"
		}
	}
	return "listpack"
}
