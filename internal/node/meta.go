package node

import (
	"encoding/json"
)

// metaStore keeps small named values in the data directory.
type metaStore interface {
	Meta(key string) ([]byte, error)
	SetMeta(key string, value []byte) error
}

// readJSON decodes a named value, and leaves v as it is if there is none.
func readJSON[T any](s metaStore, key string, v *T) error {
	raw, err := s.Meta(key)
	if err != nil || len(raw) == 0 {
		return err
	}
	return json.Unmarshal(raw, v)
}

// writeJSON stores a named value durably.
func writeJSON[T any](s metaStore, key string, v *T) error {
	raw, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return s.SetMeta(key, raw)
}
