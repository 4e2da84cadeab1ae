package ring

import (
	"errors"

	"shoal/internal/binread"
)

// ErrCorrupt is wrapped by the errors of this package's decoders.
var ErrCorrupt = errors.New("ring: corrupt encoding")

func appendStr(b []byte, s string) []byte { return append(append(b, uint8(len(s))), s...) }

// readStr reads the output of appendStr: a string of up to 255 bytes.
func readStr(r *binread.Reader) string { return string(r.Take(int(r.Uint8()))) }
