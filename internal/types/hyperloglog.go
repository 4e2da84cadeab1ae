package types

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// A HyperLogLog estimates the number of distinct elements added to it, with a standard error of 0.81 %. The lower bits
// of an element's hash select a register, which keeps the longest run of zeros, plus one, seen in the remaining bits.
// The value is a string in Redis's format, so it can be copied to and from Redis.
type hyperLogLog struct {
	registers [hllRegisters]uint8
	dense     bool
}

const (
	hllBits      = 14 // hash bits that select a register
	hllRegisters = 1 << hllBits
	hllSeed      = 0xadc83b19

	hllHeaderSize = 16                               // "HYLL", encoding, three unused bytes, cached estimate
	hllDenseSize  = hllHeaderSize + hllRegisters/4*3 // six bits for each register
	hllSparse     = 1                                // the encoding byte; 0 is dense
	hllMaxSparse  = 3000                             // bytes; a longer value becomes dense
	hllStale      = 1 << 7                           // in the header's last byte: the cached estimate is stale
	hllMaxValue   = 32                               // the largest register value in the sparse encoding
)

// add adds an element and reports whether a register changed.
func (h *hyperLogLog) add(element []byte) bool {
	register, run := hllObserve(element)
	r := &h.registers[register]
	if run <= *r {
		return false
	}
	*r = run
	return true
}

// hllObserve returns the register of an element, and the least value that the register has once it is added.
func hllObserve(element []byte) (register int64, run uint8) {
	hash := murmur64(element, hllSeed)
	return int64(hash % hllRegisters), uint8(bits.TrailingZeros64(hash>>hllBits|1<<(64-hllBits))) + 1
}

// raiseDense gives a register of the dense encoding at least a value, and reports whether that changed it.
func raiseDense(s *stringValue, register int64, value uint8) bool {
	var b [4]byte // three bytes hold four registers
	offset, shift := hllHeaderSize+register/4*3, 6*(register%4)
	s.read(b[:3], offset)
	x := binary.LittleEndian.Uint32(b[:])
	if uint8(x>>shift&63) >= value {
		return false
	}
	binary.LittleEndian.PutUint32(b[:], x&^(63<<shift)|uint32(value)<<shift)
	s.write(offset, b[:3])
	return true
}

// hllDenseHeader is the header of the dense encoding, with a stale cached estimate.
const hllDenseHeader = "HYLL\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x80"

// merge makes h the union of itself and another HyperLogLog.
func (h *hyperLogLog) merge(other *hyperLogLog) {
	h.dense = h.dense || other.dense
	for i, r := range other.registers {
		h.registers[i] = max(h.registers[i], r)
	}
}

// decode reads a string for which causal.IsHyperLogLog is true. It returns false for a wrong number of registers.
//
// The sparse encoding consists of 00nnnnnn: n+1 zeros; 01nnnnnn nnnnnnnn: n+1 zeros; and 1vvvvvnn: n+1 registers of
// value v+1.
func (h *hyperLogLog) decode(b []byte) bool {
	*h = hyperLogLog{dense: b[4] == 0}
	b = b[hllHeaderSize:]
	if h.dense {
		for i := 0; i < hllRegisters; i, b = i+4, b[3:] {
			x := uint32(b[0]) | uint32(b[1])<<8 | uint32(b[2])<<16
			for j := range 4 {
				h.registers[i+j] = uint8(x >> (6 * j) & 63)
			}
		}
		return true
	}
	at := 0
	for ; len(b) > 0 && at <= hllRegisters; b = b[1:] {
		switch x := int(b[0]); {
		case x < 0x40:
			at += x + 1
		case x >= 0x80:
			run := x&3 + 1
			if at+run > hllRegisters {
				return false
			}
			for range run {
				h.registers[at] = uint8(x>>2&31 + 1)
				at++
			}
		case len(b) == 1:
			return false
		default:
			at += x&63<<8 + int(b[1]) + 1
			b = b[1:]
		}
	}
	return at == hllRegisters && len(b) == 0
}

func (h *hyperLogLog) encode() []byte {
	if !h.dense {
		if b := h.encodeSparse(); b != nil {
			return b
		}
	}
	b := append(make([]byte, 0, hllDenseSize), hllDenseHeader...)
	for i := 0; i < hllRegisters; i += 4 {
		r := h.registers[i : i+4]
		x := uint32(r[0]) | uint32(r[1])<<6 | uint32(r[2])<<12 | uint32(r[3])<<18
		b = append(b, byte(x), byte(x>>8), byte(x>>16))
	}
	return b
}

// encodeSparse returns nil if the sparse encoding cannot be used.
func (h *hyperLogLog) encodeSparse() []byte {
	b := make([]byte, hllHeaderSize, 64)
	copy(b, "HYLL")
	b[4], b[hllHeaderSize-1] = hllSparse, hllStale
	for i := 0; i < hllRegisters; {
		value, run := h.registers[i], 1
		for i+run < hllRegisters && h.registers[i+run] == value && (value == 0 || run < 4) {
			run++
		}
		switch {
		case value > hllMaxValue || len(b) >= hllMaxSparse:
			return nil
		case value > 0:
			b = append(b, 0x80|(value-1)<<2|byte(run-1))
		case run <= 64:
			b = append(b, byte(run-1))
		default:
			b = append(b, 0x40|byte((run-1)>>8), byte(run-1))
		}
		i += run
	}
	return b
}

// count returns the estimate, computed as in Otmar Ertl: "New cardinality estimation algorithms for HyperLogLog
// sketches", arXiv:1702.01284.
func (h *hyperLogLog) count() int64 {
	const m, longest = float64(hllRegisters), 64 - hllBits + 1
	var histogram [64]int
	for _, r := range h.registers {
		histogram[r&63]++
	}
	z := m * ertlTau((m-float64(histogram[longest]))/m)
	for j := longest - 1; j >= 1; j-- {
		z = (z + float64(histogram[j])) / 2
	}
	z += float64(m * ertlSigma(float64(histogram[0])/m))
	return int64(math.Round(0.5 / math.Ln2 * m * m / z))
}

func ertlSigma(x float64) float64 {
	if x == 1 {
		return math.Inf(1)
	}
	for y, z := 1.0, x; ; y += y {
		x *= x
		before := z
		z += float64(x * y)
		if z == before {
			return z
		}
	}
}

func ertlTau(x float64) float64 {
	if x == 0 || x == 1 {
		return 0
	}
	for y, z := 0.5, 1-x; ; y /= 2 {
		x = math.Sqrt(x)
		before := z
		z -= float64((1 - x) * (1 - x) * y)
		if z == before {
			return z / 3
		}
	}
}

// murmur64 is MurmurHash64A by Austin Appleby.
func murmur64(b []byte, seed uint64) uint64 {
	const m, r = 0xc6a4a7935bd1e995, 47
	h := seed ^ uint64(len(b))*m
	for ; len(b) >= 8; b = b[8:] {
		k := binary.LittleEndian.Uint64(b) * m
		h = (h ^ (k^k>>r)*m) * m
	}
	if len(b) > 0 {
		var rest [8]byte
		copy(rest[:], b)
		h = (h ^ binary.LittleEndian.Uint64(rest[:])) * m
	}
	h = (h ^ h>>r) * m
	return h ^ h>>r
}
