package node

import (
	"encoding/json"
)

// Keys of the metaStore. They are part of the disk format. Package catalog has three more.
const (
	metaIdentity     = "identity"
	metaMap          = "map"
	metaAcceptor     = "acceptor"        // ring.AcceptorState
	metaAddresses    = "places"          // the address book
	metaHistory      = "boots"           // member.History
	metaPeerProgress = "peer-progress"   // the last wire.Progress of each peer
	metaLosses       = "lost-partitions" // stored so that a restart does not silence the alert
	metaConflictLog  = "conflict-log"    // a list of conflict.Entry
	metaIsolated     = "isolated"        // the directory has been made a cluster of its own
	metaCopy         = "copy"            // copyRecord
	metaForced       = "forced"          // the ring map that the next start applies
	metaReset        = "anew"            // the next start erases the directory
	metaResetJoin    = "anew-at"         // and joins the node at this address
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
