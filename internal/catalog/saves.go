package catalog

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"
)

// SaveKind is a way of saving the whole cluster. The values are stored and sent to other nodes.
type SaveKind string

// The kinds of saves.
const (
	SavedBackup SaveKind = "backup" // by shoal backup
	SavedRDB    SaveKind = "rdb"    // by BGSAVE
)

// saveEntry is the last save of one kind. The entry that was recorded last wins, not the one with the latest time, so
// the next save corrects a time that came from a wrong clock.
type saveEntry struct {
	Kind SaveKind `json:"Kind"`
	Time int64    `json:"Time"` // of the save, unix ms
	At   int64    `json:"At"`   // orders the entries of a kind
}

func (e saveEntry) revision() revision {
	return revision{string(e.Kind), e.At, strconv.AppendInt(nil, e.Time, 10)}
}

// Saves holds the times of the cluster's last backup and last RDB file. Every node has a copy, which is replicated like
// the users and libraries. It is safe for concurrent use.
type Saves struct {
	// Keep writes all entries to this node's disk, and Publish sends changes to the other nodes. Both may be nil, and
	// must be set before concurrent use.
	Keep    func(all []byte) error
	Publish Publisher

	writing sync.Mutex // orders the calls of Keep, so that readers never wait for the disk
	unkept  bool

	mu      sync.Mutex
	entries map[SaveKind]saveEntry
}

// Last returns the time of the last save of a kind, in unix ms, or 0 if there has been none.
func (s *Saves) Last(kind SaveKind) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.entries[kind].Time
}

// Latest is Last for a save of any kind.
func (s *Saves) Latest() int64 { return max(s.Last(SavedBackup), s.Last(SavedRDB)) }

// Record notes a successful save, and waits until the reachable nodes have it. After an error the save is still
// recorded on this node, from which the others get it later.
func (s *Saves) Record(kind SaveKind, saved time.Time) error {
	s.mu.Lock()
	e := saveEntry{Kind: kind, Time: saved.UnixMilli(), At: max(saved.UnixMilli(), s.entries[kind].At+1)}
	s.mu.Unlock()
	entries := encoded([]saveEntry{e})
	return s.Publish.publish(entries, s.Merge(entries))
}

// Merge takes the newer ones of some encoded entries. An older release has none, and answers with an empty reply.
func (s *Saves) Merge(entries []byte) error {
	if len(entries) == 0 {
		return nil
	}
	var list []saveEntry
	if err := json.Unmarshal(entries, &list); err != nil {
		return err
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if changed := s.adopt(list); s.Keep == nil || !changed && !s.unkept {
		return nil
	}
	err := s.Keep(s.All())
	s.unkept = err != nil
	return err
}

func (s *Saves) adopt(list []saveEntry) (changed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.entries == nil {
		s.entries = map[SaveKind]saveEntry{}
	}
	for _, e := range list {
		if old, ok := s.entries[e.Kind]; !ok || e.revision().supersedes(old.revision()) {
			s.entries[e.Kind], changed = e, true
		}
	}
	return changed
}

func (s *Saves) sorted() []saveEntry {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := make([]saveEntry, 0, len(s.entries))
	for _, kind := range slices.Sorted(maps.Keys(s.entries)) {
		list = append(list, s.entries[kind])
	}
	return list
}

// All encodes the entries.
func (s *Saves) All() []byte { return encoded(s.sorted()) }

// Digest is equal on two nodes that have the same entries. Without entries it is empty, like an older release's.
func (s *Saves) Digest() string {
	if list := s.sorted(); len(list) > 0 {
		return digestOf(list)
	}
	return ""
}

// MissingFrom encodes the entries that a peer's list lacks. It returns nil if there are none, or if the peer runs an
// older release and has no list.
func (s *Saves) MissingFrom(peer []byte) ([]byte, error) {
	if len(peer) == 0 {
		return nil, nil
	}
	return missingFrom(s.sorted(), peer)
}
