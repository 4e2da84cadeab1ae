package stdlib

// writeInteger writes the low bytes of n. Bytes beyond the eighth are zero.
func (b *buffer) writeInteger(n uint64, size int, bigEndian bool) {
	b.reserve(size)
	for i := range size {
		if bigEndian {
			i = size - 1 - i
		}
		b.b = append(b.b, byte(n>>(8*i)))
	}
}

// readInteger returns the low 64 bits of an unsigned integer.
func readInteger(data string, bigEndian bool) (n uint64) {
	for i := range len(data) {
		if !bigEndian {
			i = len(data) - 1 - i
		}
		n = n<<8 | uint64(data[i])
	}
	return n
}

// signExtend interprets an integer of size bytes as signed.
func signExtend(n uint64, size int) int64 {
	unused := max(64-8*size, 0)
	return int64(n<<unused) >> unused
}
