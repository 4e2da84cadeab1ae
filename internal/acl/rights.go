package acl

import (
	"slices"

	"shoal/internal/types"
)

// KeyRights is the patterns of the keys that a user may read and write. A nil *KeyRights allows all keys. The JSON form
// is stored and sent to other nodes.
type KeyRights struct {
	Read  [][]byte `json:"Read"`
	Write [][]byte `json:"Write"`
}

// KeyRights returns the keys of the selectors that allow a call.
func (u *User) KeyRights(call *Call) *KeyRights {
	var rights KeyRights
	for _, s := range u.selectors {
		if why, _ := s.check(call); why != Allowed {
			continue
		}
		if s.allKeys {
			return nil
		}
		for _, p := range s.keys {
			if p.access&Read != 0 {
				rights.Read = append(rights.Read, []byte(p.pattern))
			}
			if p.access&Write != 0 {
				rights.Write = append(rights.Write, []byte(p.pattern))
			}
		}
	}
	return &rights
}

// Allows reports whether a key may be both read and written.
func (r *KeyRights) Allows(key []byte) bool {
	return r.grants(func(granted []byte) bool { return types.Match(granted, key) })
}

// AllowsAll reports whether every key that matches a pattern may be both read and written. One pattern of each kind
// must cover them all.
func (r *KeyRights) AllowsAll(pattern []byte) bool {
	return r.grants(func(granted []byte) bool { return types.CoversPattern(granted, pattern) })
}

func (r *KeyRights) grants(covers func(granted []byte) bool) bool {
	return r == nil || slices.ContainsFunc(r.Read, covers) && slices.ContainsFunc(r.Write, covers)
}
