package rdb

import "errors"

// functionsVersion is that of Redis 7.0, which introduced functions. Their form has not changed since.
const functionsVersion = 10

// What can be wrong with a dump of functions, in Redis's words.
var (
	errFunctionsChecksum = errors.New("DUMP payload version or checksum are wrong")
	errNotFunction       = errors.New("given type is not a function")
	errFunctionsFormat   = errors.New("failed loading the given functions payload")
)

// EncodeFunctions returns the payload of FUNCTION DUMP for the code of some libraries.
func EncodeFunctions(codes [][]byte) []byte {
	var b []byte
	for _, code := range codes {
		b = appendText(append(b, opFunction), code)
	}
	return seal(b, 0, functionsVersion)
}

// DecodeFunctions returns the code of each library in a payload of FUNCTION DUMP. It may alias b.
func DecodeFunctions(b []byte) (codes [][]byte, err error) {
	content, _, ok := unseal(b)
	if !ok {
		return nil, errFunctionsChecksum
	}
	left := room(roomFirst + len(b))
	r := reader{b: content, room: &left}
	for len(r.b) > 0 {
		if r.byte() != opFunction {
			return nil, errNotFunction
		}
		codes = append(codes, r.element())
	}
	if r.bad {
		return nil, errFunctionsFormat
	}
	return codes, nil
}
