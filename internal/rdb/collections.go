package rdb

import (
	"fmt"
	"math"
	"strconv"
)

// The forms of values, by the number that stands before them. Plain ones are those of Kind.
const (
	oldSortedSet     = 3 // with scores as texts
	hashOfZipmap     = 9
	listOfZiplist    = 10
	setOfIntset      = 11
	sortedOfZiplist  = 12
	hashOfZiplist    = 13
	listOfZiplists   = 14
	hashOfListpack   = 16
	sortedOfListpack = 17
	listOfListpacks  = 18
	setOfListpack    = 20
)

// kindOf returns the kind of the values of a form, if this package reads that form.
func (r *reader) kindOf(form byte) (kind Kind, ok bool) {
	switch form {
	case byte(String):
		return String, true
	case byte(List), listOfZiplist, listOfZiplists, listOfListpacks:
		return List, true
	case byte(Set), setOfIntset, setOfListpack:
		return Set, true
	case byte(SortedSet), oldSortedSet, sortedOfZiplist, sortedOfListpack:
		return SortedSet, true
	case byte(Hash), hashOfZipmap, hashOfZiplist, hashOfListpack:
		return Hash, true
	case hashOfValkey:
		return Hash, r.valkey
	case hashWithDeadlines, timedOfListpack:
		return Hash, !r.valkey
	case byte(Streams), streamOfRedis5, streamOfRedis72:
		return Streams, true
	case streamOfRedis86, streamOfRedis88:
		return Streams, !r.valkey
	case byte(Module):
		return Module, r.file != nil
	case byte(Array):
		return Array, r.file != nil && !r.valkey
	}
	return 0, false
}

func (r *reader) unknownForm(form byte) {
	r.fail(fmt.Sprintf("type %d is unknown: the file is corrupt, or from a newer server than shoal knows", form))
}

// value reads a value of any form.
func (r *reader) value(form byte, out *pieces) {
	var known bool
	if out.Kind, known = r.kindOf(form); !known {
		r.unknownForm(form)
		return
	}
	switch form {
	case byte(String):
		out.Items = [][]byte{r.text()}
	case byte(List), byte(Set):
		for n := r.count(); n > 0 && !r.bad; n-- {
			r.addItems(out, r.element())
		}
	case byte(Hash):
		for n := r.count(); n > 0 && !r.bad; n-- {
			r.addField(out, r.element(), r.element(), 0)
		}
	case byte(SortedSet), oldSortedSet:
		r.sortedSet(form == oldSortedSet, out)
	case listOfZiplists, listOfListpacks:
		r.quicklist(form == listOfListpacks, out)
	case listOfZiplist, hashOfZiplist, sortedOfZiplist:
		r.addPacked(out, r.ziplist(r.text()))
	case setOfListpack, hashOfListpack, sortedOfListpack:
		r.addPacked(out, r.listpack(r.text()))
	case setOfIntset:
		r.addPacked(out, r.intset(r.text()))
	case hashOfZipmap:
		r.addPacked(out, r.zipmap(r.text()))
	case hashOfValkey, hashWithDeadlines, timedOfListpack:
		r.timedHash(form, out)
	case byte(Module):
		out.Items = [][]byte{r.skipModule()}
	case byte(Array):
		r.skipArray()
	default:
		r.stream(form, out)
	}
}

// addPacked adds the items of a listpack or the like, in which fields alternate with values, and members with scores.
func (r *reader) addPacked(out *pieces, items [][]byte) {
	if out.Kind == List || out.Kind == Set {
		r.addItems(out, items...)
		return
	}
	if len(items)%2 != 0 {
		r.fail("a hash or sorted set has an odd number of items")
	}
	for ; len(items) > 0 && !r.bad; items = items[2:] {
		if out.Kind == Hash {
			r.addField(out, items[0], items[1], 0)
		} else {
			r.addMember(out, items[0], r.parseScore(items[1]))
		}
	}
}

func (r *reader) sortedSet(old bool, out *pieces) {
	for n := r.count(); n > 0 && !r.bad; n-- {
		if member := r.element(); old {
			r.addMember(out, member, r.scoreText())
		} else {
			r.addMember(out, member, math.Float64frombits(uint64(r.number(8))))
		}
	}
}

// scoreText reads a score as Redis wrote it before version 8: its length and its text, or a length that means infinity.
func (r *reader) scoreText() float64 {
	switch n := r.byte(); n {
	case 253:
		return math.NaN()
	case 254:
		return math.Inf(1)
	case 255:
		return math.Inf(-1)
	default:
		return r.parseScore(r.take(uint64(n)))
	}
}

func (r *reader) parseScore(text []byte) float64 {
	score, err := strconv.ParseFloat(string(text), 64)
	if err != nil {
		r.fail("a score is not a number")
	}
	return score
}

// quicklist reads a list that is cut into ziplists or listpacks. A large item may be a node by itself.
func (r *reader) quicklist(listpacks bool, out *pieces) {
	const plainNode, packedNode = 1, 2
	for n := r.count(); n > 0 && !r.bad; n-- {
		if !listpacks {
			r.addItems(out, r.ziplist(r.text())...)
			continue
		}
		switch r.unsigned() {
		case plainNode:
			r.addItems(out, r.element())
		case packedNode:
			r.addItems(out, r.listpack(r.text())...)
		default:
			r.fail("a list node has an unknown encoding")
		}
	}
}
