package rdb

import (
	"encoding/binary"
	"strconv"
)

// Small collections are dumped as they lie in Redis's memory: in one piece, as an intset, a ziplist or a listpack.

// inner parses such a piece with a reader of its own.
func (r *reader) inner(what string, b []byte, read func(in *reader) [][]byte) [][]byte {
	in := reader{b: b, room: r.room}
	if in.room == nil {
		own := roomFor(len(b))
		in.room = &own
	}
	list := read(&in)
	if in.bad || len(in.b) > 0 {
		r.fail(what + " is malformed")
		return nil
	}
	return list
}

// malformed fails an inner reader, which has no cause of its own.
func (r *reader) malformed() { r.fail("") }

func integer(n int64) []byte { return strconv.AppendInt(nil, n, 10) }

// intset is the size of a number, how many there are, and the numbers.
func (r *reader) intset(b []byte) [][]byte {
	return r.inner("an intset", b, func(in *reader) (list [][]byte) {
		size, n := in.number(4), in.number(4)
		if size != 2 && size != 4 && size != 8 || n < 0 || n > int64(len(in.b)) {
			in.malformed()
			return nil
		}
		for range n {
			list = in.item(list, integer(in.number(uint64(size))))
		}
		return list
	})
}

const endOfPiece = 0xff

// zipmap is the small hash of Redis before 2.6: a count, then fields and values, each value with unused bytes after it.
func (r *reader) zipmap(b []byte) [][]byte {
	return r.inner("a zipmap", b, func(in *reader) (list [][]byte) {
		in.take(1)
		for !in.bad {
			size, unused := uint64(in.byte()), byte(0)
			switch size {
			case endOfPiece:
				return list
			case 254:
				size = uint64(uint32(in.number(4)))
			}
			if len(list)%2 != 0 {
				unused = in.byte()
			}
			list = in.item(list, in.take(size))
			in.take(uint64(unused))
		}
		return nil
	})
}

// ziplist is a head of 10 bytes and entries, each with the length of the one before it.
func (r *reader) ziplist(b []byte) [][]byte {
	return r.inner("a ziplist", b, func(in *reader) (list [][]byte) {
		in.take(10)
		for !in.bad {
			switch in.byte() {
			case endOfPiece:
				return list
			case 254:
				in.take(4)
			}
			list = in.item(list, in.ziplistEntry())
		}
		return nil
	})
}

func (r *reader) ziplistEntry() []byte {
	switch x := r.byte(); {
	case x < 0x40:
		return r.take(uint64(x))
	case x < 0x80:
		return r.take(uint64(x&0x3f)<<8 | uint64(r.byte()))
	case x == 0x80:
		if b := r.take(4); b != nil {
			return r.take(uint64(binary.BigEndian.Uint32(b)))
		}
	case x == 0xc0:
		return integer(r.number(2))
	case x == 0xd0:
		return integer(r.number(4))
	case x == 0xe0:
		return integer(r.number(8))
	case x == 0xf0:
		return integer(r.number(3))
	case x == 0xfe:
		return integer(r.number(1))
	case x > 0xf0 && x < 0xfe:
		return integer(int64(x&0x0f) - 1)
	default:
		r.malformed()
	}
	return nil
}

// listpack is a head of 6 bytes and entries, each with its own length behind it.
func (r *reader) listpack(b []byte) [][]byte {
	return r.inner("a listpack", b, func(in *reader) (list [][]byte) {
		in.take(6)
		for !in.bad {
			before := len(in.b)
			entry, end := in.listpackEntry()
			if end {
				return list
			}
			list = in.item(list, entry)
			in.take(sizeOfLength(before - len(in.b)))
		}
		return nil
	})
}

func (r *reader) listpackEntry() (entry []byte, end bool) {
	switch x := r.byte(); {
	case x < 0x80:
		return integer(int64(x)), false
	case x < 0xc0:
		return r.take(uint64(x & 0x3f)), false
	case x < 0xe0:
		n := int64(x&0x1f)<<8 | int64(r.byte())
		return integer(n << 51 >> 51), false // 13 bits with their sign
	case x < 0xf0:
		return r.take(uint64(x&0x0f)<<8 | uint64(r.byte())), false
	case x == 0xf0:
		if b := r.take(4); b != nil {
			return r.take(uint64(binary.LittleEndian.Uint32(b))), false
		}
	case x == 0xf1:
		return integer(r.number(2)), false
	case x == 0xf2:
		return integer(r.number(3)), false
	case x == 0xf3:
		return integer(r.number(4)), false
	case x == 0xf4:
		return integer(r.number(8)), false
	case x == endOfPiece:
		return nil, true
	default:
		r.malformed()
	}
	return nil, false
}

// sizeOfLength is how many bytes the length behind an entry takes, 7 bits each. Of those that need more than one Redis
// writes the largest with one byte more.
func sizeOfLength(n int) (size uint64) {
	for size, most := uint64(1), 1<<7-1; ; size++ {
		if n <= most || size == 5 {
			return size
		}
		most = 1<<(7*(size+1)) - 2
	}
}
