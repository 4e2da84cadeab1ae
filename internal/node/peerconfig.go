package node

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"shoal/internal/process"
	"shoal/internal/stats"
	"shoal/resp"
	"shoal/ring"
)

// configRequest is a peer request about settings. One of Announce, Command and Share is set.
type configRequest struct {
	To       ring.NodeID   `json:"To"` // another node may have the member's address by now
	Announce *announcement `json:"Announce,omitempty"`
	Command  []string      `json:"Command,omitempty"` // the arguments of CONFIG

	Share resp.SharedValues `json:"Share,omitempty"` // after a CONFIG SET in a standalone cluster
}

// announcement tells a peer the sender's shared settings.
type announcement struct {
	Boot     uint64               `json:"Boot"`
	Revision uint64               `json:"Revision"` // grows with each change within one boot
	Settings stats.SharedSettings `json:"Settings"`
	Shared   resp.SharedValues    `json:"Shared,omitempty"`   // for nodes that have missed a Share
	Sentinel string               `json:"Sentinel,omitempty"` // host:port of its Sentinel port
}

// configReply answers a configRequest. Versions before 0.3.0 send none.
type configReply struct {
	Values [][2]string `json:"Values,omitempty"` // names and values, for CONFIG GET
	Error  string      `json:"Error,omitempty"`
}

const (
	announceEvery = time.Second     // how often a node checks whether a peer lacks its settings
	configTimeout = 5 * time.Second // for a peer's reply, which may take an fsync
	announceLag   = 3 * time.Second // a shorter difference is not logged, because the peers' news may be on its way
	configFanOut  = 16              // peers that are asked at once
)

var (
	errPeerDown   = errors.New("not reachable")
	errPeerSilent = errors.New("no reply; it may have run the command")
	errPeerOld    = errors.New("its version is older than 0.3.0")
)

// peerConfig exchanges settings with the other members. It runs CONFIG commands on them, and it announces this node's
// shared settings once per connection and once per change, so that every node can report differences without asking.
type peerConfig struct {
	self    ring.NodeID
	log     *slog.Logger
	ring    func() *ring.Map // with current addresses; nil before the node has one
	courier courier
	server  *resp.Server
	own     func() stats.SharedSettings
	hold    limitHold
	newPeer chan struct{} // wakes keepAnnouncing

	sentinel string // host:port of this node's Sentinel port; "" none

	mu    sync.Mutex
	heard map[ring.NodeID]announcement
}

// answer handles a peer's request.
func (c *peerConfig) answer(from ring.NodeID, r configRequest) *configReply {
	m := c.ring()
	switch {
	case r.To != c.self:
		return &configReply{Error: "another node answers at its address"}
	case m == nil || !m.Knows(from):
		return &configReply{Error: "it does not know this node as a member yet"}
	case r.Share != nil:
		c.server.LearnConfig(r.Share)
		return &configReply{}
	case r.Announce != nil:
		c.server.LearnConfig(r.Announce.Shared)
		c.hold.learned(from)
		c.mu.Lock()
		defer c.mu.Unlock()
		if last := c.heard[from]; last.Boot != r.Announce.Boot || last.Revision < r.Announce.Revision {
			c.heard[from] = *r.Announce
		}
		return &configReply{}
	}
	values, err := c.server.RunConfig(r.Command)
	if err != nil {
		return &configReply{Error: err.Error()}
	}
	reply := &configReply{}
	for _, f := range values {
		reply.Values = append(reply.Values, [2]string{f.Name, f.Value})
	}
	return reply
}

// peerUp must be called before the executors learn of a new connection.
func (c *peerConfig) peerUp() {
	c.hold.peerUp(c.ring())
	process.Wake(c.newPeer)
}

// request sends a request to one member.
func (c *peerConfig) request(ctx context.Context, to ring.Member, r configRequest) (*configReply, error) {
	r.To = to.ID
	failure := errPeerDown
	for _, a := range c.courier.send(ctx, to, request{Config: &r}) {
		switch {
		case a.err != nil:
			failure = errPeerSilent
		case a.Config == nil:
			return nil, errPeerOld
		case a.Config.Error != "":
			failure = errors.New(a.Config.Error)
		default:
			return a.Config, nil
		}
	}
	return nil, failure
}

// forEach calls f for all members, several at a time, under one deadline.
func forEach(ctx context.Context, members []ring.Member, f func(ctx context.Context, i int)) {
	ctx, cancel := context.WithTimeout(ctx, configTimeout)
	defer cancel()
	var all sync.WaitGroup
	slots := make(chan struct{}, configFanOut)
	for i := range members {
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			f(ctx, i)
		})
	}
	all.Wait()
}

// connected returns when each open peer connection was made.
func (c *peerConfig) connected() map[ring.NodeID]time.Time {
	since := map[ring.NodeID]time.Time{}
	for _, l := range c.courier.ask.transport.Links() {
		since[l.Peer] = l.Since
	}
	return since
}

// runOnPeers runs a CONFIG command on every other member that is not marked as lost.
func (c *peerConfig) runOnPeers(ctx context.Context, args []string) []resp.ConfigResult {
	peers := slices.DeleteFunc(slices.Clone(c.ring().Members), func(x ring.Member) bool {
		return x.ID == c.self || x.State == ring.Lost
	})
	results := make([]resp.ConfigResult, len(peers))
	forEach(ctx, peers, func(ctx context.Context, i int) { results[i] = c.runOn(ctx, peers[i], args) })
	return results
}

// runOn runs a CONFIG command on another member.
func (c *peerConfig) runOn(ctx context.Context, peer ring.Member, args []string) resp.ConfigResult {
	if c.courier.via(peer.ID) == 0 {
		return resp.ConfigResult{Node: peer.Name, Err: errPeerDown}
	}
	reply, err := c.request(ctx, peer, configRequest{Command: args})
	result := resp.ConfigResult{Node: peer.Name, Err: err}
	if err == nil {
		for _, v := range reply.Values {
			result.Values = append(result.Values, resp.InfoField{Name: v[0], Value: v[1]})
		}
	}
	return result
}

// sentinels lists the other members of this site that have announced a Sentinel port since this node started. A client
// that learned of another site's would follow it to that site's master.
func (c *peerConfig) sentinels() (peers []resp.SentinelPeer) {
	m := c.ring()
	if m == nil {
		return nil
	}
	for _, x := range m.Members {
		c.mu.Lock()
		addr := c.heard[x.ID].Sentinel
		c.mu.Unlock()
		if addr != "" && m.Near(x.ID, c.self) {
			peers = append(peers, resp.SentinelPeer{ID: x.ID, Addr: addr, Reachable: c.courier.via(x.ID) != 0})
		}
	}
	return peers
}

// differences compares this node's settings with those that its connected peers have announced.
func (c *peerConfig) differences() []stats.SettingDifference {
	nodes := map[string]stats.SharedSettings{}
	if m := c.ring(); m != nil {
		up, own := c.connected(), c.own()
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, x := range m.Members {
			if x.ID == c.self {
				nodes[x.Name] = own
			} else if _, ok := up[x.ID]; ok {
				nodes[x.Name] = c.heard[x.ID].Settings
			}
		}
	}
	return stats.Differences(nodes)
}

// delivery records which revision a peer has received, and during which connection.
type delivery struct {
	connected time.Time
	revision  uint64
}

// keepAnnouncing announces this node's settings until ctx ends, and logs when settings begin and cease to differ.
func (c *peerConfig) keepAnnouncing(ctx context.Context, boot uint64) {
	current, delivered := announcement{Boot: boot, Sentinel: c.sentinel}, map[ring.NodeID]delivery{}
	var logged []stats.SettingDifference
	var agreedAt time.Time
	t := time.NewTicker(announceEvery)
	defer t.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		case <-c.newPeer:
		}
		c.hold.expire()
		m := c.ring()
		if m == nil {
			continue
		}
		found := c.differences()
		if len(found) == 0 {
			agreedAt = time.Now()
		}
		if len(found) == 0 || time.Since(agreedAt) >= announceLag {
			c.logChanges(logged, found)
			logged = found
		}
		own, shared := c.own(), c.server.SharedConfig()
		if !maps.Equal(own, current.Settings) || !shared.Equal(current.Shared) {
			current.Settings, current.Shared, current.Revision = own, shared, current.Revision+1
		}
		c.announce(ctx, m, current, delivered)
	}
}

// announce sends the settings to the connected peers that lack them. A failed request is repeated in the next round.
func (c *peerConfig) announce(ctx context.Context, m *ring.Map, a announcement, delivered map[ring.NodeID]delivery) {
	up := c.connected()
	due := slices.DeleteFunc(slices.Clone(m.Members), func(x ring.Member) bool {
		since, ok := up[x.ID]
		return !ok || delivered[x.ID] == delivery{since, a.Revision}
	})
	errs := make([]error, len(due))
	forEach(ctx, due, func(ctx context.Context, i int) {
		_, errs[i] = c.request(ctx, due[i], configRequest{Announce: &a})
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, x := range due {
		if errors.Is(errs[i], errPeerOld) { // it may have been downgraded
			delete(c.heard, x.ID)
		} else if errs[i] != nil {
			continue
		}
		delivered[x.ID] = delivery{up[x.ID], a.Revision}
	}
	maps.DeleteFunc(c.heard, func(id ring.NodeID, _ announcement) bool { return !m.Knows(id) })
	maps.DeleteFunc(delivered, func(id ring.NodeID, _ delivery) bool { return !m.Knows(id) })
}

func (c *peerConfig) logChanges(before, now []stats.SettingDifference) {
	for _, d := range now {
		if !slices.ContainsFunc(before, func(x stats.SettingDifference) bool { return x.Setting == d.Setting }) {
			c.log.Warn("a setting differs between nodes", "setting", d.Setting, "values", d.ByNode())
		}
	}
	if len(before) > 0 && len(now) == 0 {
		c.log.Info("the settings of all reachable nodes agree again")
	}
}
