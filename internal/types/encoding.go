package types

import (
	"strconv"

	"shoal/internal/causal"
)

// This file computes the encoding that Redis would use for a value. OBJECT ENCODING reports it, and HSCAN, SSCAN and
// ZSCAN return a collection with a compact encoding in one call.

// maxEmbstrLen is the length of the longest string that Redis encodes as embstr.
const maxEmbstrLen = 44

// withEncodingLimits is Command.WithSettings of OBJECT ENCODING, which has no arguments of its own.
func withEncodingLimits(s *Settings, _ [][]byte) (args [][]byte) {
	for i := HashEntries; i <= SortedSetValue; i++ {
		args = append(args, strconv.AppendInt(nil, s[i], 10))
	}
	return args
}

// encodingLimits reads the arguments that withEncodingLimits made, if there are any.
func encodingLimits(args [][]byte) *Settings {
	s := DefaultSettings
	for i := HashEntries; i <= SortedSetValue && len(args) > 0; i, args = i+1, args[1:] {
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
		c.bulk([]byte("quicklist"))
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
	switch compact := e.compact(limits); {
	case compact && e.kind == causal.KindSet:
		return "intset"
	case compact:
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
		most, longest = limits[IntsetEntries], maxIntLen
	case causal.KindSortedSet:
		most, longest = limits[SortedSetEntries], limits[SortedSetValue]
	}
	if int64(e.len()) > most {
		return false
	}
	for name, value := range e.all {
		switch {
		case int64(len(name)) > longest,
			e.kind == causal.KindSet && !isInt(name),
			e.kind == causal.KindHash && int64(len(value)) > longest:
			return false
		}
	}
	return true
}
