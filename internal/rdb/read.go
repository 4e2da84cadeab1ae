package rdb

import (
	"encoding/binary"
	"math"
	"strconv"
)

// The forms of values, by the number that stands before them. Plain ones are those of Kind.
const (
	oldSortedSet     = 3 // with scores as texts
	listOfZiplist    = 10
	setOfIntset      = 11
	sortedOfZiplist  = 12
	hashOfZiplist    = 13
	listOfZiplists   = 14
	hashOfListpack   = 16
	sortedOfListpack = 17
	listOfListpacks  = 18
	setOfListpack    = 20
	streamOfRedis5   = 15
	streamOfRedis72  = 21
)

// reader takes a value apart. After something that cannot be read it is bad, and answers nothing more.
type reader struct {
	b    []byte
	bad  bool
	room *room
}

func (r *reader) fail() { r.b, r.bad = nil, true }

// room is how many bytes of memory a value may still take. A dump of some kilobytes can name millions of items, since
// what repeats is compressed.
type room int

const (
	itemSize  = 64        // bytes that an item takes beside its own, at least
	roomFirst = 64 << 20  // that any dump may take, besides as much as an item for each of its bytes
	roomMost  = 512 << 20 // that none may exceed
)

func roomFor(dump int) room { return room(min(roomMost, roomFirst+itemSize*dump)) }

// needs fails when there is no room for so many bytes.
func (r *reader) needs(bytes uint64) bool {
	if !r.bad && bytes <= uint64(max(0, *r.room)) {
		*r.room -= room(bytes)
		return true
	}
	if !r.bad {
		*r.room = -1
	}
	r.fail()
	return false
}

// item adds an item to a list.
func (r *reader) item(list [][]byte, x []byte) [][]byte {
	if !r.needs(uint64(itemSize + len(x))) {
		return nil
	}
	return append(list, x)
}

// take is the next n bytes.
func (r *reader) take(n uint64) []byte {
	if n > uint64(len(r.b)) {
		r.fail()
		return nil
	}
	x := r.b[:n:n]
	r.b = r.b[n:]
	return x
}

// number reads an integer of up to 8 bytes, the lowest first, whose upper bit is its sign.
func (r *reader) number(size uint64) int64 {
	var b [8]byte
	copy(b[8-size:], r.take(size))
	return int64(binary.LittleEndian.Uint64(b[:])) >> (64 - 8*size)
}

func (r *reader) byte() byte {
	if x := r.take(1); x != nil {
		return x[0]
	}
	return 0
}

// length reads a length, or says that what follows has a special form.
func (r *reader) length() (n uint64, special bool) {
	switch x := r.byte(); {
	case x < 0x40:
		return uint64(x), false
	case x < 0x80:
		return uint64(x&0x3f)<<8 | uint64(r.byte()), false
	case x == 0x80:
		if b := r.take(4); b != nil {
			return uint64(binary.BigEndian.Uint32(b)), false
		}
	case x == 0x81:
		if b := r.take(8); b != nil {
			return binary.BigEndian.Uint64(b), false
		}
	case x >= 0xc0:
		return uint64(x & 0x3f), true
	default:
		r.fail()
	}
	return 0, false
}

// count reads how many things follow, each of which takes a byte at least.
func (r *reader) count() int {
	n, special := r.length()
	if special || n > uint64(len(r.b)) {
		r.fail()
		return 0
	}
	return int(n)
}

// text reads a string, which may be written as a number or compressed.
func (r *reader) text() []byte {
	n, special := r.length()
	switch {
	case !special:
		return r.take(n)
	case n <= 2:
		return strconv.AppendInt(nil, r.number(1<<n), 10)
	case n == 3:
		packed, _ := r.length()
		size, _ := r.length()
		if b := r.take(packed); size <= uint64(len(b))*maxPacked && r.needs(size) {
			if out, ok := unpack(b, size); ok {
				return out
			}
		}
	}
	r.fail()
	return nil
}

func (r *reader) value(form byte) (v Value) {
	switch form {
	case byte(String):
		return Value{Kind: String, Items: [][]byte{r.text()}}
	case byte(List), byte(Set):
		return Value{Kind: Kind(form), Items: r.texts(r.count())}
	case byte(Hash):
		return Value{Kind: Hash, Items: r.texts(2 * r.count())}
	case byte(SortedSet), oldSortedSet:
		return r.sortedSet(form == oldSortedSet)
	case listOfZiplists, listOfListpacks:
		return r.listOfPieces(form == listOfListpacks)
	case listOfZiplist:
		return Value{Kind: List, Items: r.ziplist(r.text())}
	case hashOfZiplist:
		v = Value{Kind: Hash, Items: r.ziplist(r.text())}
	case hashOfListpack:
		v = Value{Kind: Hash, Items: r.listpack(r.text())}
	case hashOfValkey, hashWithDeadlines, timedOfListpack:
		return r.timedHash(form)
	case byte(Streams), streamOfRedis5, streamOfRedis72:
		return Value{Kind: Streams, Stream: r.stream(form)}
	case setOfIntset:
		return Value{Kind: Set, Items: r.intset(r.text())}
	case setOfListpack:
		return Value{Kind: Set, Items: r.listpack(r.text())}
	case sortedOfZiplist:
		return r.scored(r.ziplist(r.text()))
	case sortedOfListpack:
		return r.scored(r.listpack(r.text()))
	default:
		r.fail()
	}
	if len(v.Items)%2 != 0 {
		r.fail()
	}
	return v
}

func (r *reader) texts(n int) (list [][]byte) {
	for range n {
		if r.bad {
			return nil
		}
		list = r.item(list, r.text())
	}
	return list
}

func (r *reader) sortedSet(old bool) Value {
	v := Value{Kind: SortedSet}
	for range r.count() {
		if r.bad {
			break
		}
		v.Items = r.item(v.Items, r.text())
		if old {
			v.Scores = append(v.Scores, r.scoreText())
		} else if b := r.take(8); b != nil {
			v.Scores = append(v.Scores, r.score(math.Float64frombits(binary.LittleEndian.Uint64(b)), nil))
		}
	}
	return v
}

// scoreText reads a score as Redis wrote it before version 8: its length and its text, or a length that means infinity.
func (r *reader) scoreText() float64 {
	switch n := r.byte(); n {
	case 253:
		r.fail()
	case 254:
		return math.Inf(1)
	case 255:
		return math.Inf(-1)
	default:
		return r.score(strconv.ParseFloat(string(r.take(uint64(n))), 64))
	}
	return 0
}

func (r *reader) score(x float64, err error) float64 {
	if err != nil || math.IsNaN(x) {
		r.fail()
	}
	return x
}

// scored makes a sorted set of members and scores in turn.
func (r *reader) scored(list [][]byte) Value {
	v := Value{Kind: SortedSet}
	if len(list)%2 != 0 {
		r.fail()
		return v
	}
	for i := 0; i < len(list); i += 2 {
		v.Items = append(v.Items, list[i])
		v.Scores = append(v.Scores, r.score(strconv.ParseFloat(string(list[i+1]), 64)))
	}
	return v
}

// listOfPieces reads a list that is cut into ziplists or listpacks. A large item may be a piece by itself.
func (r *reader) listOfPieces(listpacks bool) Value {
	v := Value{Kind: List}
	for range r.count() {
		plain := false
		if listpacks {
			kind, _ := r.length()
			plain = kind == 1
		}
		switch piece := r.text(); {
		case r.bad:
			return v
		case plain:
			v.Items = r.item(v.Items, piece)
		case listpacks:
			v.Items = append(v.Items, r.listpack(piece)...)
		default:
			v.Items = append(v.Items, r.ziplist(piece)...)
		}
	}
	return v
}
