package compare

import (
	"bytes"
	"strings"
)

const (
	hllHeader    = 16 // bytes: "HYLL", the encoding, three unused, and the cached count
	hllRegisters = 1 << 14
	hllBits      = 6 // of a register in the dense encoding
)

// sameHyperLogLog reports whether two strings are HyperLogLogs with equal registers. Their cached counts and encodings
// may differ.
func sameHyperLogLog(a, b string) bool {
	x := registersOf(a)
	return len(x) == hllRegisters && bytes.Equal(x, registersOf(b))
}

// registersOf decodes a HyperLogLog. The result for any other string does not have hllRegisters elements.
func registersOf(s string) (registers []byte) {
	if len(s) < hllHeader || !strings.HasPrefix(s, "HYLL") {
		return nil
	}
	body := s[hllHeader:]
	if s[4] == 0 && len(body) == hllRegisters*hllBits/8 {
		body += "\x00"
		for bit := 0; bit < hllRegisters*hllBits; bit += hllBits {
			pair := uint(body[bit/8]) | uint(body[bit/8+1])<<8
			registers = append(registers, byte(pair>>(bit%8))&(1<<hllBits-1))
		}
		return registers
	}
	for i := 0; s[4] == 1 && i < len(body); i++ { // runs of equal registers
		value, run := byte(0), int(body[i]&0x3f)+1
		switch {
		case body[i]&0x80 != 0:
			value, run = body[i]>>2&0x1f+1, int(body[i]&3)+1
		case body[i]&0x40 != 0 && i+1 == len(body):
			return nil
		case body[i]&0x40 != 0:
			run = int(body[i]&0x3f)<<8 + int(body[i+1]) + 1
			i++
		}
		if registers = append(registers, bytes.Repeat([]byte{value}, run)...); len(registers) > hllRegisters {
			return nil
		}
	}
	return registers
}
