package node

import (
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"sync"

	"shoal/engine"
	"shoal/internal/member"
	"shoal/internal/wire"
	"shoal/ring"
)

// ErrRolledBack is why a node ends that is to be started again at once: its data directory went back in time, and the
// next boot does not trust its replicas until they have synced.
var ErrRolledBack = errors.New("the node restarts because its data directory is older than its peers remember")

// progressKeeper records how far this node and its peers have come, to detect a data directory that went back in time:
// see member.History. It implements tcp.ProgressKeeper.
type progressKeeper struct {
	store    metaStore
	log      *slog.Logger
	nameOf   func(ring.NodeID) string
	stop     func(error)   // the node must take no more operations, and end with this error; called once
	position func() uint64 // see executor.Set.LogPosition

	mu      sync.Mutex
	history member.History
	peers   map[ring.NodeID]wire.Progress
	unsaved bool
}

// wasRolledBack reports whether the last boot found that the data directory went back in time, or the history cannot
// say. The store is not open yet.
func wasRolledBack(o engine.Options) bool {
	raw, err := engine.Peek(o, metaHistory)
	var h member.History
	return err != nil || len(raw) > 0 && (json.Unmarshal(raw, &h) != nil || h.RolledBack)
}

// begin adds this boot to the history, durably. Records that cannot be read are begun anew: see wasRolledBack.
func (k *progressKeeper) begin(s *engine.Directory) error {
	boot := wire.Progress{Boot: uint64(s.Incarnation()), Position: s.LogPosition()}
	trusted := !s.TailMayBeLost() && hasReplicas(s)
	if k.peers = map[ring.NodeID]wire.Progress{}; readJSON(k.store, metaPeerProgress, &k.peers) != nil {
		clear(k.peers)
	}
	err := readJSON(k.store, metaHistory, &k.history)
	k.history = k.history.Begin(boot, trusted && err == nil)
	return writeJSON(k.store, metaHistory, &k.history)
}

func (k *progressKeeper) Position() uint64 { return k.position() }

func (k *progressKeeper) Record(peer ring.NodeID, p wire.Progress) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.unsaved = k.unsaved || k.peers[peer] != p
	k.peers[peer] = p
}

func (k *progressKeeper) Recorded(peer ring.NodeID) wire.Progress {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.peers[peer]
}

// Admit refuses every peer once one of them has contradicted the history, so that no quorum counts this boot again.
func (k *progressKeeper) Admit(peer ring.NodeID, recorded wire.Progress) error {
	k.mu.Lock()
	found := !k.history.RolledBack && k.history.Contradicts(recorded)
	k.history.RolledBack = k.history.RolledBack || found
	history := k.history
	k.mu.Unlock()
	if found {
		k.log.Warn("the data directory went back in time: a peer remembers a later state of it. The node restarts, "+
			"and syncs with the others before it trusts its replicas", "peer", k.nameOf(peer))
		err := writeJSON(k.store, metaHistory, &history)
		if err == nil {
			err = ErrRolledBack
		}
		k.stop(err)
	}
	if history.RolledBack {
		return ErrRolledBack
	}
	return nil
}

// markRolledBack has the next boot treat the data directory as restored.
func (k *progressKeeper) markRolledBack() error {
	k.mu.Lock()
	k.history.RolledBack = true
	history := k.history
	k.mu.Unlock()
	return writeJSON(k.store, metaHistory, &history)
}

// save keeps what the members of a ring map have reported for the next boot, if that has changed.
func (k *progressKeeper) save(m *ring.Map) {
	if m == nil {
		return
	}
	k.mu.Lock()
	maps.DeleteFunc(k.peers, func(id ring.NodeID, _ wire.Progress) bool { return !m.Knows(id) })
	peers, unsaved := maps.Clone(k.peers), k.unsaved
	k.unsaved = false
	k.mu.Unlock()
	if !unsaved {
		return
	}
	if err := writeJSON(k.store, metaPeerProgress, &peers); err != nil {
		k.log.Warn("the log positions of the other members cannot be saved", "err", err)
	}
}
