package node

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"shoal/internal/admin"
	"shoal/internal/member"
	"shoal/internal/types"
	"shoal/resp"
	"shoal/ring"
)

// quorums holds the node's R and W, which CONFIG SET changes, and whose defaults follow the ring map.
type quorums struct {
	r, w atomic.Int64 // each a ring.Quorum

	self     ring.NodeID
	ring     func() *ring.Map // nil before there is one
	initialN int
	apply    func(r, w ring.Quorum)
	log      *slog.Logger

	publishing sync.Mutex
	copies     *atomic.Int64 // resp.Settings.Copies
}

func (q *quorums) configured() admin.Quorums {
	return admin.Quorums{R: ring.Quorum(q.r.Load()), W: ring.Quorum(q.w.Load())}
}

// n returns N.
func (q *quorums) n() int {
	if m := q.ring(); m != nil {
		return m.N
	}
	return q.initialN
}

// siteN returns the number of replicas within which R and W count: N, or those of this node's site.
func (q *quorums) siteN() int {
	if m := q.ring(); m.HasSites() {
		return member.QuorumN(m, m.SiteOf(q.self))
	}
	return q.n()
}

// shown returns a setting as CONFIG GET shows it. The default is 2 until N has been changed, also with N=1.
func (q *quorums) shown(setting ring.Quorum) ring.Quorum {
	if setting == ring.DefaultQuorum && !q.ring().Resized() {
		return 2
	}
	return q.ring().Resolve(setting)
}

func (q *quorums) number(setting ring.Quorum, owners int) int {
	if setting = q.shown(setting); setting == ring.Majority {
		return setting.Of(owners)
	}
	return int(setting)
}

// numbers returns R and W for partitions with siteN owners.
func (q *quorums) numbers() (r, w int) {
	c := q.configured()
	return q.number(c.R, q.siteN()), q.number(c.W, q.siteN())
}

// compared returns R and W in the form that should be equal on all nodes: as they count in the site with the most
// replicas, because the size of a majority differs between sites.
func (q *quorums) compared() (r, w int) {
	c := q.configured()
	return q.number(c.R, q.highest()), q.number(c.W, q.highest())
}

// highest returns the limit of a number for R or W. One number suits all sites, because each caps it at its replicas.
func (q *quorums) highest() (n int) {
	m := q.ring()
	if m == nil {
		return q.initialN
	}
	for _, site := range m.Sites().List {
		n = max(n, site.Replicas)
	}
	return n
}

// publish tells the RESP server how many copies an acknowledged write has at least.
func (q *quorums) publish() {
	q.publishing.Lock()
	defer q.publishing.Unlock()
	copies := 1
	if m := q.ring(); m != nil {
		copies = m.SeenFrom(q.self).LowestQuorum(q.configured().W)
	}
	q.copies.Store(int64(copies))
}

// parameter returns r or w for CONFIG. A node that has started with the default returns to it when it is set back.
func (q *quorums) parameter(name string, current *atomic.Int64) resp.Parameter {
	wasDefault := ring.Quorum(current.Load()) == ring.DefaultQuorum
	get := func() string { return q.shown(ring.Quorum(current.Load())).String() }
	parse := func(value string) (func() error, error) {
		if value == get() { // also when it exceeds N, as the default does with N=1
			return func() error { return nil }, nil
		}
		setting, err := q.parse(value)
		if wasDefault && setting == q.shown(ring.DefaultQuorum) {
			setting = ring.DefaultQuorum
		}
		return func() error {
			current.Store(int64(setting))
			q.changed()
			return nil
		}, err
	}
	return resp.Parameter{Name: name, Get: get, Parse: parse}
}

func (q *quorums) parse(value string) (ring.Quorum, error) {
	if setting, _ := ring.ParseQuorum(value); setting == ring.Majority {
		return setting, nil
	}
	owners, ok := types.ParseInt([]byte(value))
	if !ok {
		return 0, errors.New("argument couldn't be parsed into an integer")
	}
	if owners < 1 || owners > int64(q.highest()) {
		return 0, fmt.Errorf("argument must be between 1 and %d inclusive", q.highest())
	}
	return ring.Quorum(owners), nil
}

func (q *quorums) changed() {
	c := q.configured()
	q.apply(c.R, c.W)
	q.publish()
	if r, w := q.numbers(); r+w <= q.siteN() {
		q.log.Warn("quorums changed; R+W is not above N, so a read may miss an acknowledged write",
			"r", r, "w", w, "n", q.siteN())
	} else {
		q.log.Info("quorums changed", "r", r, "w", w)
	}
}
