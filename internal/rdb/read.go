package rdb

import (
	"encoding/binary"
	"strconv"
)

// reader parses a payload or a file. After a failure it is bad, and all reads return zero values.
type reader struct {
	b      []byte // the unread input that is in memory
	bad    bool
	room   *room   // nil for a file, whose values are read in pieces
	file   *window // supplies more input; nil for a payload
	valkey bool    // Valkey and Redis use the type numbers from 22 on differently
	err    *FileError
}

// fail records the first failure. Its cause matters only for files.
func (r *reader) fail(cause string) {
	if !r.bad && r.file != nil {
		r.err = &FileError{Offset: r.offset(), Cause: cause}
	}
	r.b, r.bad = nil, true
}

// room is how many bytes of memory a value may still take. A dump of some kilobytes can name millions of items, since
// what repeats is compressed.
type room int

const (
	itemSize  = 64        // bytes that an item takes beside its own, at least
	roomFirst = 64 << 20  // that any dump may take, besides as much as an item for each of its bytes
	roomMost  = 512 << 20 // that none may exceed
)

func roomFor(dump int) room { return room(min(roomMost, roomFirst+itemSize*dump)) }

// needs reserves room, and fails if there is too little.
func (r *reader) needs(bytes uint64) bool {
	switch {
	case r.bad:
	case r.room == nil:
	case bytes <= uint64(max(0, *r.room)):
		*r.room -= room(bytes)
	default:
		*r.room = -1
		r.fail("the value has too many elements")
	}
	return !r.bad
}

// item adds an item to a list.
func (r *reader) item(list [][]byte, x []byte) [][]byte {
	if !r.needs(uint64(itemSize + len(x))) {
		return nil
	}
	return append(list, x)
}

// take returns the next n bytes, which stay valid.
func (r *reader) take(n uint64) []byte {
	if n > uint64(len(r.b)) && !r.refill(n) {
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
		r.fail("a length has an unknown encoding")
	}
	return 0, false
}

// unsigned reads a number that is written like a length.
func (r *reader) unsigned() uint64 {
	n, special := r.length()
	if special {
		r.fail("a string stands where a number belongs")
		return 0
	}
	return n
}

// count reads how many things follow, each of which takes a byte at least.
func (r *reader) count() int {
	n := r.unsigned()
	if n > r.remaining() {
		r.overrun(n, "elements")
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
		return r.compressed()
	}
	r.fail("a string has an unknown encoding")
	return nil
}

func (r *reader) compressed() []byte {
	packed, size := r.unsigned(), r.unsigned()
	if b := r.take(packed); size <= min(uint64(len(b))*maxPacked, maxString) && r.needs(size) {
		if out, ok := unpack(b, size); ok {
			return out
		}
	}
	r.fail("a compressed string is malformed")
	return nil
}

// element reads a string that becomes an item of a value.
func (r *reader) element() []byte {
	x := r.text()
	r.needs(uint64(itemSize + len(x)))
	return x
}
