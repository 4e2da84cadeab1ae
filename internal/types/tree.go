package types

import (
	"bytes"
	"math"
	"strconv"
)

// A Tree is a reply in RESP3, extended with line types that no client sees:
//
//	P<n>  n pairs follow: in RESP3 an array of arrays of two, in RESP2 a flat array
//	M<n>  n pairs follow, T before each: in RESP3 a map, in RESP2 an array of arrays of two
//	N     the null of an array: in RESP2 "*-1"
//	I<x>  a note for this program, of which nothing is shown
//
// Other types that RESP2 lacks are converted as in Redis: maps and sets to arrays, doubles, big numbers and verbatim
// strings to bulk strings, and booleans to integers.

func appendMap(b []byte, pairs int) []byte   { return appendLine(b, '%', int64(pairs)) }
func appendSet(b []byte, n int) []byte       { return appendLine(b, '~', int64(n)) }
func appendPairs(b []byte, pairs int) []byte { return appendLine(b, 'P', int64(pairs)) }
func appendNull(b []byte) []byte             { return append(b, "_\r\n"...) }
func appendNullArray(b []byte) []byte        { return append(b, "N\r\n"...) }
func appendMapOfTwo(b []byte, pairs int) []byte {
	return appendLine(b, 'M', int64(pairs))
}
func appendTwo(b []byte) []byte { return append(b, "T\r\n"...) }

// appendNote appends a note, which has no line breaks.
func appendNote(b, text []byte) []byte {
	return append(append(append(b, 'I'), text...), "\r\n"...)
}

// notesOf returns the notes in a Tree.
func notesOf(tree []byte) (notes [][]byte) {
	for line := range bytes.Lines(tree) {
		if line[0] == 'I' {
			notes = append(notes, bytes.Clone(line[1:len(line)-2]))
		}
	}
	return notes
}

func appendDouble(b []byte, x float64) []byte {
	return append(AppendFloat(append(b, ','), x), '\r', '\n')
}

// AppendFloat writes the fewest digits that identify a float64, and chooses between plain and scientific notation as
// Redis 7.2 and later do.
func AppendFloat(b []byte, x float64) []byte {
	switch {
	case math.IsNaN(x):
		return append(b, "nan"...)
	case math.IsInf(x, 1):
		return append(b, "inf"...)
	case math.IsInf(x, -1):
		return append(b, "-inf"...)
	case x == 0 && math.Signbit(x):
		return append(b, "-0"...)
	case x == math.Trunc(x) && math.Abs(x) <= 1<<62:
		return strconv.AppendInt(b, int64(x), 10)
	}
	var room [32]byte
	mantissa, power, _ := bytes.Cut(strconv.AppendFloat(room[:0], math.Abs(x), 'e', -1, 64), []byte("e"))
	exponent, _ := strconv.Atoi(string(power))
	decimals := max(1, len(mantissa)-1) - 1 - exponent // negative: zeros before the decimal point
	if decimals > -8 && decimals < 7 || decimals > 0 && exponent > -4 && exponent < 4 {
		return strconv.AppendFloat(b, x, 'f', -1, 64)
	}
	if x < 0 {
		b = append(b, '-')
	}
	b = append(append(b, mantissa...), 'e', power[0])
	return append(b, bytes.TrimPrefix(power[1:], []byte("0"))...)
}

// AppendTree appends a Tree in RESP version 2 or 3.
func AppendTree(b, tree []byte, proto int) []byte {
	b, _ = AppendTreeUpTo(b, tree, proto, math.MaxInt)
	return b
}

// AppendTreeUpTo is like AppendTree, but stops once b has enough bytes and returns the rest of the tree.
func AppendTreeUpTo(b, tree []byte, proto, enough int) (_, rest []byte) {
	for len(tree) > 0 && len(b) < enough {
		end := bytes.IndexByte(tree, '\n') + 1
		if end == 0 {
			return b, nil // unreachable for a well-formed tree
		}
		line := tree[:end]
		tree = tree[end:]
		switch kind, text := line[0], line[1:]; {
		case kind == '$':
			n := number(text) + 2
			b = append(append(b, line...), tree[:n]...)
			tree = tree[n:]
		case kind == 'P' && proto == 3:
			b, tree = appendNested(b, tree, number(text))
		case kind == 'P' || kind == '%' && proto != 3:
			b = appendArray(b, 2*number(text))
		case kind == 'M' && proto == 3:
			b = append(append(b, '%'), text...)
		case kind == 'M':
			b = append(append(b, '*'), text...)
		case kind == 'T' && proto != 3:
			b = appendArray(b, 2)
		case kind == 'T' || kind == 'I':
		case kind == 'N' && proto == 3:
			b = appendNull(b)
		case kind == 'N':
			b = append(b, "*-1\r\n"...)
		case kind == '=':
			n := number(text)
			if proto == 3 {
				b = append(append(b, line...), tree[:n+2]...)
			} else {
				b = appendBulk(b, tree[len("txt:"):n])
			}
			tree = tree[n+2:]
		case proto == 3:
			b = append(b, line...)
		case kind == '_':
			b = append(b, "$-1\r\n"...)
		case kind == '~':
			b = append(append(b, '*'), text...)
		case kind == ',' || kind == '(':
			b = appendBulk(b, text[:len(text)-2])
		case kind == '#':
			b = appendInt(b, int64(bytes.IndexByte([]byte("ft"), text[0])))
		default:
			b = append(b, line...)
		}
	}
	return b, tree
}

// appendNested writes pairs of non-aggregate values as two-element arrays.
func appendNested(b, tree []byte, pairs int) (_, rest []byte) {
	b = appendArray(b, pairs)
	for range pairs {
		b = appendArray(b, 2)
		for range 2 {
			end := bytes.IndexByte(tree, '\n') + 1
			if tree[0] == '$' {
				end += number(tree[1:end]) + 2
			}
			b, tree = append(b, tree[:end]...), tree[end:]
		}
	}
	return b, tree
}

// number reads the number of a line that this package wrote.
func number(text []byte) int {
	n, _ := ParseInt(text[:len(text)-2])
	return int(n)
}
