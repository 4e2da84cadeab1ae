package snapshot

import (
	"errors"
	"fmt"

	"shoal/internal/types"
)

// ErrSetAside means that a copy of the cluster would lack keys, because an import holds them under other names.
var ErrSetAside = errors.New("an unfinished import has set aside keys")

// ImportFilter leaves out the keys that shoal import keeps for its own use. Every backup and every RDB file of a
// running cluster passes its entries through one.
type ImportFilter struct {
	Partial  bool // accept that keys are set aside
	SetAside bool // a key is, so the copy lacks it under its own name
}

// Admits reports whether an entry is saved.
func (f *ImportFilter) Admits(e Entry) (bool, error) {
	if !types.IsImportKey(e.Key) {
		return true, nil
	}
	_, isAside := types.ImportStreamOf(string(e.Key))
	if isAside && !f.Partial {
		return false, fmt.Errorf("%w of database %d: wait for it, or if it was killed, run shoal import --set-aside "+
			"put-back or --set-aside discard, with this cluster's address as --at", ErrSetAside, e.DB)
	}
	f.SetAside = f.SetAside || isAside
	return false, nil
}
