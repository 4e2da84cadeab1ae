package types

import "shoal/internal/causal"

// How Redis would keep a value, by its defaults for hash-max-listpack-entries and kin. OBJECT ENCODING tells it, and
// what Redis keeps in one piece is scanned in one go.

// shortText is the most bytes of a string that Redis keeps in one piece with its head.
const shortText = 44

// packing is up to which size Redis keeps a collection in one piece.
type packing struct {
	hash, hashText, set, sortedSet, sortedSetText int64 // elements; longest name or value, bytes
}

var usualPacking = packing{512, 64, 512, 128, 64}

// packing is what the node says that the client is connected with, in the order of the fields, or as usual.
func (c *Call) packing() packing {
	p := usualPacking
	for i, n := range []*int64{&p.hash, &p.hashText, &p.set, &p.sortedSet, &p.sortedSetText} {
		if i < len(c.Args) {
			*n, _ = ParseInt(c.Args[i])
		}
	}
	return p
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
			c.bulk([]byte(e.encoding(c.packing())))
		}
	case isInt(v.Payload):
		c.bulk([]byte("int"))
	case len(v.Payload) <= shortText:
		c.bulk([]byte("embstr"))
	default:
		c.bulk([]byte("raw"))
	}
}

func (e *elements) encoding(p packing) string {
	switch compact := e.compact(p); {
	case compact && e.kind == causal.KindSet:
		return "intset"
	case compact:
		return "listpack"
	case e.kind == causal.KindSortedSet:
		return "skiplist"
	}
	return "hashtable"
}

// compact reports whether Redis would keep the collection in one piece. Of a set that is so if all its members are
// numbers.
func (e *elements) compact(p packing) bool {
	most, longest := p.hash, p.hashText
	switch e.kind {
	case causal.KindSet:
		most, longest = p.set, maxIntLen
	case causal.KindSortedSet:
		most, longest = p.sortedSet, p.sortedSetText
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
