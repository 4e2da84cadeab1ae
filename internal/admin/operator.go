package admin

import (
	"context"
	"errors"
	"time"

	"shoal/internal/member"
	"shoal/internal/sleep"
	"shoal/ring"
)

// Planner computes the successor of a ring map. away reports the members whose new partitions should go to others.
type Planner func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error)

// Membership is this node's view of the cluster, and its part in agreeing on ring maps.
type Membership interface {
	// Map returns the agreed ring map.
	Map() *ring.Map
	// Live reports whether a member is this node or connected to it.
	Live(ring.NodeID) bool
	// Away reports whether a member has been unreachable for so long that others should get its new partitions.
	Away(ring.NodeID) bool
	// Restarting reports whether RING FORCE has restarted a member together with this node, and it has not connected
	// since.
	Restarting(ring.NodeID) bool
	// Gone probes a member's address. It returns nil if the member is gone, and a member.Refusal if it is alive.
	Gone(ring.Member) error
	// Propose starts the agreement on the successor of m.
	Propose(m *ring.Map, plan Planner) error
	// Withdraw stops proposing a map, and reports whether that was in time to keep it from being decided.
	Withdraw(next *ring.Map) bool
}

// Peers sends an operator's requests to other nodes.
type Peers interface {
	// Reports collects the reports of the members that answer, including this node.
	Reports(m *ring.Map) map[ring.NodeID]*Report
	// ReportsWithVitals is Reports with each member's Vitals, and with a timeout of its own.
	ReportsWithVitals(m *ring.Map, timeout time.Duration) map[ring.NodeID]*Report
	// SendForced sends a forced map to its other members, and fails if one refuses it.
	SendForced(next *ring.Map) error
	// Recover has a member, which may be this node, start a new generation of a strong database from its replica.
	Recover(at ring.Member, q RecoverRequest) error
	// CheckJoinable fails unless a member of some cluster answers at a peer address.
	CheckJoinable(addr string) error
}

// Restarter restarts this node in another cluster.
type Restarter interface {
	// FollowForced restarts the node with a forced map.
	FollowForced(next *ring.Map) error
	// ResetAndJoin erases the node if it holds no data, and has it join the node at a peer address.
	ResetAndJoin(addr string) error
}

// Operator runs RING, SITE and STRONG commands. Each runs in its client's goroutine and may block.
type Operator struct {
	Self       ring.Member
	Membership Membership
	Peers      Peers
	Restarter  Restarter
	Settler    Settler
	Quorums    func() (r, w int) // in this node's site
	Configured func() Quorums
	Now        func() int64 // unix ms
	Random     func() uint64

	recent recentSurvey
}

// PeerPortOffset is the default distance from a node's client port to its peer port, as in Redis Cluster.
const PeerPortOffset = 10000

const (
	agreeTimeout = 3 * time.Second
	pollEvery    = 10 * time.Millisecond
)

func pause(ctx context.Context) { sleep.For(ctx, pollEvery) }

func isRefusal(err error) bool { return errors.As(err, new(member.Refusal)) }
