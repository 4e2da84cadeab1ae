package backup

import (
	"bytes"
	"fmt"

	"shoal/internal/snapshot"
	"shoal/internal/tool/migrate/rewrite"
)

// importFilter leaves out the keys that shoal import keeps for its own use.
type importFilter struct {
	partial  bool // accept that keys are set aside
	setAside bool // a key is, so the partition lacks it under its own name
}

// admits reports whether an entry is saved.
func (f *importFilter) admits(e snapshot.Entry) (bool, error) {
	if !bytes.HasPrefix(e.Key, []byte(rewrite.Prefix)) {
		return true, nil
	}
	_, isAside := rewrite.StreamOf(string(e.Key))
	if isAside && !f.partial {
		return false, fmt.Errorf("an unfinished import has set aside keys of database %d: wait for it, or if it was "+
			"killed, run shoal import --set-aside put-back or --set-aside discard", e.DB)
	}
	f.setAside = f.setAside || isAside
	return false, nil
}
