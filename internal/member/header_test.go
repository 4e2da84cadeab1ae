package member

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// A sole owner gives up its corrupt rows unless it knows of a retired replica.
func TestAMemberThatResumesStillKnowsOfRetiredReplicas(t *testing.T) {
	b := newFixture(t).withThreeMembers(t)
	b.Up(b.now, peer, 5, ring.LatestLevel)
	announcement := wire.SyncingMessage(1, []ring.Partition{2})
	announcement.Kind = wire.MsgRetired
	b.Syncer.Step(b.now, peer, []wire.Message{announcement})
	b.SetClockSkewed(b.now, true)
	b.SetClockSkewed(b.now, false)
	if !b.Syncer.PeerHasRetired(peer, 2) {
		t.Error("the peer's retired replica is forgotten")
	}
}
