package catalog

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"shoal/internal/conflict/policy"
)

// Limits of the merge policies. Of the deleted ones, the latest maxPolicyTombstones are remembered.
const (
	maxPolicies         = 256
	MaxPolicyPattern    = 256 // bytes
	maxPolicyTombstones = 4096
)

var errManyPolicies = fmt.Errorf("there are already %d merge policies: remove some with CONFLICTS POLICY DEL",
	maxPolicies)

// policyEntry is one merge policy, on disk and between nodes.
type policyEntry struct {
	Pattern  []byte        `json:"Pattern"`
	Action   policy.Action `json:"Action,omitempty"` // empty: the policy was deleted
	Function string        `json:"Function,omitempty"`
	At       int64         `json:"At"` // unix ms, or one more than the entry it replaces
}

func (e policyEntry) revision() revision {
	return revision{string(e.Pattern), e.At, []byte(string(e.Action) + " " + e.Function)}
}

// Policies holds the merge policies. Every node stores all of them, and the later of two changes to a pattern wins (see
// replicated.go). It is safe for concurrent use.
type Policies struct {
	// These fields may be nil, and must be set before concurrent use.
	Save    func(all []byte) error // stores a result of All
	Publish Publisher
	Changed func() // is called after Current has changed, and must not block

	current atomic.Pointer[policy.Set]

	mu      sync.Mutex
	entries map[string]policyEntry
	unsaved bool // the disk lacks a change
}

// Current returns the policies in force, without waiting. It returns the same pointer until they change.
func (p *Policies) Current() *policy.Set { return p.current.Load() }

// Set adds or replaces a policy, or deletes it if its action is empty, and waits until the reachable nodes have the
// change.
func (p *Policies) Set(to policy.Policy, now int64) (changed bool, err error) {
	entries, err := p.set(to, now)
	return entries != nil, p.Publish.publish(entries, err)
}

// set is the local part of Set. It returns the entries to send to the other nodes, or nil if nothing has changed. If it
// returns entries with an error, they are in force but not on disk.
func (p *Policies) set(to policy.Policy, now int64) (entries []byte, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	old := p.entries[to.Pattern]
	switch {
	case old.Action == "" && to.Action == "":
		return nil, nil
	case old.Action == "" && len(p.Current().All()) >= maxPolicies:
		return nil, errManyPolicies
	}
	list := []policyEntry{{[]byte(to.Pattern), to.Action, to.Function, max(now, old.At+1)}}
	return encoded(list), p.adopt(list)
}

// Merge takes the newer ones of some encoded entries. An older release has none, and answers with an empty reply.
func (p *Policies) Merge(entries []byte) error {
	if len(entries) == 0 {
		return nil
	}
	var list []policyEntry
	if err := json.Unmarshal(entries, &list); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.adopt(list)
}

// adopt puts the newer ones of some entries in force, and saves what the disk lacks.
func (p *Policies) adopt(list []policyEntry) error {
	if p.entries == nil {
		p.entries = map[string]policyEntry{}
	}
	changed := false
	for _, e := range list {
		if old, ok := p.entries[string(e.Pattern)]; !ok || e.revision().supersedes(old.revision()) {
			p.entries[string(e.Pattern)], changed = e, true
		}
	}
	if changed {
		p.rebuild()
		p.unsaved = p.Save != nil
	}
	if p.unsaved {
		if err := p.Save(encoded(p.sorted())); err != nil {
			return fmt.Errorf("the merge policies cannot be saved: %w", err)
		}
		p.unsaved = false
	}
	return nil
}

// rebuild replaces the current set, and drops the oldest tombstones.
func (p *Policies) rebuild() {
	var live []policy.Policy
	var deleted []policyEntry
	for _, e := range p.sorted() {
		if e.Action == "" {
			deleted = append(deleted, e)
		} else {
			live = append(live, policy.Policy{Pattern: string(e.Pattern), Action: e.Action, Function: e.Function})
		}
	}
	slices.SortStableFunc(deleted, func(a, b policyEntry) int { return cmp.Compare(a.At, b.At) })
	for _, e := range deleted[:max(0, len(deleted)-maxPolicyTombstones)] {
		delete(p.entries, string(e.Pattern))
	}
	p.current.Store(policy.NewSet(live))
	if p.Changed != nil {
		p.Changed()
	}
}

func (p *Policies) sorted() []policyEntry {
	list := make([]policyEntry, 0, len(p.entries))
	for _, pattern := range slices.Sorted(maps.Keys(p.entries)) {
		list = append(list, p.entries[pattern])
	}
	return list
}

func (p *Policies) snapshot() []policyEntry {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sorted()
}

// All encodes the entries.
func (p *Policies) All() []byte { return encoded(p.snapshot()) }

// Digest is equal on two nodes that have the same entries. Without entries it is empty, like an older release's.
func (p *Policies) Digest() string {
	if list := p.snapshot(); len(list) > 0 {
		return digestOf(list)
	}
	return ""
}

// MissingFrom encodes the entries that a peer's list lacks. It returns nil if there are none, or if the peer runs an
// older release and has no list.
func (p *Policies) MissingFrom(peer []byte) ([]byte, error) {
	if len(peer) == 0 {
		return nil, nil
	}
	return missingFrom(p.snapshot(), peer)
}
