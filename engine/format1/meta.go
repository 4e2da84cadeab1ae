package format1

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"

	"shoal/engine/format"
	"shoal/ring"
)

// The metadata keys of format 1. The identity has the same encoding in both formats.
const (
	metaIdentity = "identity"
	metaMap      = "map"
	metaAcceptor = "acceptor"
)

func metaFile(key string) string { return hex.EncodeToString([]byte(key)) + ".meta" }

// readMeta returns the verified value of a metadata key, or nil if there is none.
func (d directory) readMeta(key string) ([]byte, error) {
	b, err := d.read(metaDir, metaFile(key))
	if err != nil || b == nil {
		return nil, err
	}
	if b, err = format.Unseal(format.AppendMeta(nil, key), b); err != nil {
		return nil, corrupt("the "+key+" file", err)
	}
	return b, nil
}

// convertMeta returns the names and new contents of the metadata files that change.
func (d directory) convertMeta() ([]pair, error) {
	if _, err := d.readMeta(metaIdentity); err != nil {
		return nil, err
	}
	var out []pair
	for _, x := range []struct {
		key     string
		convert func([]byte) ([]byte, error)
	}{{metaMap, convertMap}, {metaAcceptor, convertAcceptor}} {
		value, err := d.readMeta(x.key)
		if err != nil {
			return nil, err
		}
		if value == nil {
			continue
		}
		if value, err = x.convert(value); err != nil {
			return nil, corrupt("the "+x.key+" file", err)
		}
		out = append(out, pair{[]byte(metaFile(x.key)), seal(format.AppendMeta(nil, x.key), value)})
	}
	return out, nil
}

var errShortMap = errors.New("the ring map is truncated")

// convertMap translates an encoded ring map. Format 1 is, with big-endian integers:
//
//	format (1 byte), cluster ID (16), epoch (8), context key (32), N (1), Q (2), step (1), members (2)
//	for each member: ID (8), weight (4), then name, client address, peer address and zone, each after its length (1)
//	for each partition and owner: the index of the member (2)
//
// The origin ID becomes the cluster ID, so the contexts that clients got from VGET stay valid.
func convertMap(old []byte) ([]byte, error) {
	const clusterEnd, headerEnd, memberFixed, memberStrings = 17, 63, 12, 4
	if len(old) < headerEnd {
		return nil, errShortMap
	}
	out := append([]byte{}, old[:clusterEnd]...)
	out = append(out, old[1:clusterEnd]...) // origin ID
	out = append(out, 0)                    // site
	out = append(out, old[clusterEnd:headerEnd]...)
	rest := old[headerEnd:]
	for range binary.BigEndian.Uint16(old[headerEnd-2:]) {
		n := memberFixed
		for range memberStrings {
			if n >= len(rest) {
				return nil, errShortMap
			}
			n += 1 + int(rest[n])
		}
		if n > len(rest) {
			return nil, errShortMap
		}
		out = append(append(out, rest[:n]...), 0, 0) // an empty extension field
		rest = rest[n:]
	}
	out = append(out, rest...)
	if _, err := ring.DecodeMap(out); err != nil {
		return nil, err
	}
	return out, nil
}

// convertAcceptor translates the ring map that the acceptor has accepted, if there is one.
func convertAcceptor(old []byte) ([]byte, error) {
	state, err := ring.DecodeAcceptorState(old)
	if err != nil || state.Value == nil {
		return old, err
	}
	if state.Value, err = convertMap(state.Value); err != nil {
		return nil, fmt.Errorf("accepted value: %w", err)
	}
	return state.Append(nil), nil
}
