package tcp

import (
	"fmt"

	"shoal/ring"
)

// The lowest byte of a hello's capabilities is the sender's feature level. Releases at ring.Level2 leave it zero.
const levelBits = 0xFF

// CapLevel returns the capability bits that announce a feature level.
func CapLevel(l ring.Level) uint64 { return uint64(l) }

// Level returns the feature level that the node announces.
func (id Identity) Level() ring.Level { return max(ring.Level2, ring.Level(id.Capabilities&levelBits)) }

// RequireLevel closes and from then on refuses the connections of peers that announce a lower feature level. When it
// returns, no further frame is sent to such a peer.
func (t *Transport) RequireLevel(level ring.Level) {
	t.mu.Lock()
	t.minLevel.Store(max(t.minLevel.Load(), uint32(level)))
	t.mu.Unlock()
	for _, p := range *t.table.Load() {
		for _, l := range []*link{p.latest.Load(), p.link.Load()} {
			if l == nil {
				continue
			}
			if err := t.checkLevel(l.remote, preamblePeer); err != nil {
				l.close(err)
			}
		}
	}
}

// checkLevel returns an error if a node's level is too low for a connection of the given kind. One-shot requests carry
// no rows, and their replies can tell the node why it is refused.
func (t *Transport) checkLevel(remote Identity, kind byte) error {
	if need := ring.Level(t.minLevel.Load()); kind == preamblePeer && remote.Level() < need {
		return fmt.Errorf("%w: it has level %d and the cluster has %d; upgrade it", ErrLevel, remote.Level(), need)
	}
	return nil
}
