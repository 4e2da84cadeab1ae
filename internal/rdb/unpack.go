package rdb

// maxPacked is the greatest length, for one byte of input, of what the compression can make: a run of 264 bytes takes
// three.
const maxPacked = 264 / 3

// unpack reads Marc Lehmann's LZF: 000nnnnn: n+1 bytes follow as they are; nnnooooo oooooooo: n+2 bytes repeat from o+1
// back, and where n is 7 a byte to add to it stands between. There must be room for so many bytes.
func unpack(b []byte, size uint64) (out []byte, ok bool) {
	out = make([]byte, 0, size)
	for len(b) > 0 {
		x := int(b[0])
		b = b[1:]
		if x < 32 {
			if x >= len(b) {
				return nil, false
			}
			out = append(out, b[:x+1]...)
			b = b[x+1:]
			continue
		}
		n := x >> 5
		if n == 7 {
			if len(b) == 0 {
				return nil, false
			}
			n += int(b[0])
			b = b[1:]
		}
		if len(b) == 0 {
			return nil, false
		}
		from := len(out) - (x&0x1f<<8 | int(b[0])) - 1
		b = b[1:]
		if from < 0 || len(out)+n+2 > int(size) {
			return nil, false
		}
		for i := range n + 2 { // what is repeated may reach into itself
			out = append(out, out[from+i])
		}
	}
	return out, uint64(len(out)) == size
}
