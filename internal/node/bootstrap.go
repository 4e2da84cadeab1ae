package node

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/admin"
	"shoal/internal/discovery"
	"shoal/internal/member"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
	"shoal/ring"
)

const (
	roundEvery   = 100 * time.Millisecond
	roundTimeout = 3 * time.Second // five round trips to a distant seed; the transport gives up sooner on a near one
	listenFirst  = time.Second     // before a node bootstraps; members probe for a missing one twice a second
	listenFar    = 3 * time.Second // the same with --site, because a probe from another site takes five round trips
	initTimeout  = 8 * time.Second // more than two rounds, even if an address is silent
	repeatLog    = 5 * time.Second // between two identical log lines
)

// bootstrapper gets a node with an empty data directory its first ring map. It asks all seed addresses in rounds. If
// one has a map, the node joins that cluster. If none has, they bootstrap a cluster together once all expected nodes
// are there: see ring.Bootstrap. A node bootstraps alone only if it has no seed address.
type bootstrapper struct {
	env
	id        *identity // only run changes it
	store     metaStore
	members   *membership
	ask       requester
	joinUsers func(users []byte, replaces bool) error
	waitsFor  atomic.Pointer[string] // what clients are told meanwhile

	listensUntil int64 // see listenFor; only run uses it

	mu       sync.Mutex
	protocol *ring.Bootstrap
	alone    bool // the node has no seed address
	seekers  discovery.Seekers
}

func newBootstrapper(
	e env, id *identity, s metaStore, members *membership, ask requester, joinUsers func([]byte, bool) error,
) *bootstrapper {
	protocol := ring.NewBootstrap(e.self, e.opts.Expect, e.opts.N)
	protocol.Standalone = e.opts.Standalone
	return &bootstrapper{
		env: e, id: id, store: s, members: members, ask: ask, joinUsers: joinUsers,
		protocol: protocol, alone: len(id.Seeds) == 0,
	}
}

// run returns a ring map that lists this node, once that map is on disk. It returns nil, nil if the node is closed.
func (b *bootstrapper) run() (*ring.Map, error) {
	logged, loggedAt, began := "", time.Time{}, b.clock.Now()
	if len(b.id.Seeds) == 0 && b.opts.Expect == 0 {
		b.setWaiting(listening)
		b.tasks.Sleep(b.listenFor())
	}
	b.listensUntil = began + b.listenFor().Milliseconds()
	for ; !b.tasks.Stopping(); b.tasks.Sleep(roundEvery) {
		m, why, err := b.round()
		if m != nil {
			if err = writeJSON(b.store, metaIdentity, b.id); err == nil { // Replaces must be on disk before the map
				err = b.store.SetMeta(metaMap, m.Append(nil))
			}
		}
		switch {
		case err != nil:
			return nil, err
		case m != nil:
			return m, nil
		}
		b.setWaiting(why)
		if since := time.Since(loggedAt); since > repeatLog || why != logged && since > time.Second {
			logged, loggedAt = why, time.Now()
			b.log.Info(why)
		}
	}
	return nil, nil
}

const listening = "waiting to see whether an existing cluster expects this node, before bootstrapping a new one"

// listenFor returns the time that the members of an existing cluster get to find this node. They need not be among its
// seeds, and all of those may have lost their data together.
func (b *bootstrapper) listenFor() time.Duration {
	switch {
	case b.opts.SelfContained:
		return 0
	case b.opts.Site != "":
		return listenFar
	}
	return listenFirst
}

func (b *bootstrapper) setWaiting(why string) { b.waitsFor.Store(&why) }

// waitingFor says why the node has no ring map yet.
func (b *bootstrapper) waitingFor() string {
	if why := b.waitsFor.Load(); why != nil {
		return *why
	}
	return "the node is starting"
}

// round asks every seed once. It returns a map that lists this node, or what the node waits for, or a final error.
func (b *bootstrapper) round() (*ring.Map, string, error) {
	ctx, cancel := context.WithTimeout(b.tasks.Ctx, roundTimeout)
	defer cancel()
	// Seekers become permanent seeds: the next boot may be unable to reach them, and must not bootstrap either.
	for _, addr := range b.seekerAddresses() {
		if !slices.Contains(b.id.Seeds, addr) && len(b.id.Seeds) < maxAddresses {
			b.id.Seeds = append(b.id.Seeds, addr)
			if err := writeJSON(b.store, metaIdentity, b.id); err != nil {
				return nil, "", err
			}
		}
	}
	if len(b.id.Seeds) == 0 {
		m, err := b.firstMap([]ring.Member{b.self}, b.opts.initialN(), b.opts.FeatureLevel)
		return m, "", err
	}
	addrs := b.ask.allAddresses(ctx, b.id.Seeds)
	b.mu.Lock()
	b.alone = false
	message, promised := b.protocol.StartRound(b.clock.Now()), b.protocol.Promised()
	b.mu.Unlock()
	var silent []string
	level := b.opts.FeatureLevel // the founders are among the nodes that answer in this round
	for _, r := range b.ask.sendAll(ctx, addrs, request{Bootstrap: &message}) {
		switch {
		case errors.Is(r.err, tcp.ErrSelf):
			r.Bootstrap, r.Level = &message, b.opts.FeatureLevel
		case r.err != nil:
			silent = append(silent, fmt.Sprintf("%s: %v", r.addr, r.err))
			continue
		case r.Retry != "" || r.Refused != "":
			silent = append(silent, fmt.Sprintf("%s: %s", r.addr, r.Retry+r.Refused))
			continue
		}
		if r.Map != nil {
			return b.join(r, promised)
		}
		if r.Bootstrap != nil && r.Bootstrap.Member.Validate() == nil {
			level = min(level, r.Level)
			b.mu.Lock()
			b.protocol.RecordAnswer(*r.Bootstrap)
			b.mu.Unlock()
		}
	}
	if seekers := b.seekerAddresses(); len(seekers) > 0 {
		return nil, "an existing cluster has a member of this name: waiting to be admitted by its member at " +
			strings.Join(seekers, ", "), nil
	}
	if b.clock.Now() < b.listensUntil {
		return nil, listening, nil
	}
	b.mu.Lock()
	founders, why := b.protocol.EndRound()
	n := cmp.Or(b.protocol.N(), DefaultN)
	b.mu.Unlock()
	if founders != nil {
		m, err := b.firstMap(founders, n, level)
		return m, "", err
	}
	if len(silent) > 0 {
		why += "; no answer from " + strings.Join(silent, ", ")
	}
	return nil, why, nil
}

// join takes the map in a response if it lists this node, and otherwise asks the sender for admission.
func (b *bootstrapper) join(r response, promised uint64) (m *ring.Map, why string, err error) {
	if m, err = ring.DecodeMap(r.Map); err != nil {
		return nil, err.Error(), nil
	}
	if err := b.opts.checkStandalone(m); err != nil {
		return nil, "", fmt.Errorf("cannot join: %w", err)
	}
	if _, ok := m.Member(b.self.ID); !ok {
		b.mu.Lock()
		promised = b.protocol.Promised()
		b.mu.Unlock()
		if m, r.reply, why, err = b.requestAdmission(r.addr); m == nil {
			return nil, why, err
		}
	}
	replaces := b.id.Replaces || r.Replaces
	if r.Users != nil { // before the node serves any data
		if err := b.joinUsers(r.Users, replaces); err != nil {
			return nil, "cannot store the cluster's users: " + err.Error(), nil
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.protocol.AcceptMap(promised) {
		return nil, "asking again for the ring map", nil
	}
	b.id.Replaces = replaces
	return m, "", nil
}

// requestAdmission returns a map that lists this node, or what the node waits for, or a final error.
func (b *bootstrapper) requestAdmission(addr string) (*ring.Map, reply, string, error) {
	ctx, cancel := context.WithTimeout(b.tasks.Ctx, joinTimeout+2*time.Second)
	defer cancel()
	r, err := b.ask.send(ctx, addr, request{
		Join: &member.JoinRequest{Member: b.self, N: b.opts.N, Staged: b.opts.Staged},
	})
	switch {
	case err != nil:
		return nil, r, fmt.Sprintf("waiting to join at %s: %v", addr, err), nil
	case r.Refused != "":
		return nil, r, "", fmt.Errorf("cannot join: %s", r.Refused)
	case r.Map == nil:
		return nil, r, fmt.Sprintf("waiting to join at %s: %s", addr, r.Retry), nil
	}
	m, err := ring.DecodeMap(r.Map)
	if err != nil {
		return nil, r, fmt.Sprintf("the ring map of %s cannot be read: %v", addr, err), nil
	}
	if _, ok := m.Member(b.self.ID); !ok {
		return nil, r, fmt.Sprintf("the ring map of %s does not list this node yet", addr), nil
	}
	return m, r, "", nil
}

// firstMap creates the first ring map of a new cluster.
func (b *bootstrapper) firstMap(founders []ring.Member, n int, level ring.Level) (*ring.Map, error) {
	var id ring.ClusterID
	var key [32]byte
	for _, random := range [][]byte{id[:], key[:]} {
		for i := 0; i < len(random); i += 8 {
			binary.BigEndian.PutUint64(random[i:], b.world.Random())
		}
	}
	b.log.Info("bootstrapping a new cluster", "members", admin.Names(founders), "n", n)
	m := ring.NewMap(id, key, n, b.opts.partitions(), founders...).AtLevel(level)
	if b.opts.Standalone {
		m = m.AllStrong()
	}
	first, err := m.WithFoundingHome(founders, b.opts.Home)
	switch {
	case errors.Is(err, ring.ErrSiteLevel):
		return nil, fmt.Errorf("sites need feature level %d, and a new node supports only level %d: run the same "+
			"release everywhere without --feature-level, or remove --site", ring.Level4, level)
	case errors.Is(err, ring.ErrBadSite):
		return nil, fmt.Errorf("the new nodes name more than %d sites: correct their --site", ring.MaxSites)
	}
	return first, err
}

// answer replies to a node without a ring map.
func (b *bootstrapper) answer(asks ring.BootstrapMessage) reply {
	if err := asks.Member.Validate(); err != nil {
		return reply{Refused: err.Error()}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if m := b.members.Map(); m != nil {
		return b.members.welcome(m, asks.Member.ID)
	}
	if b.alone { // it must not be counted as a founder of another cluster meanwhile
		return reply{Retry: "it was started without --join, and is about to bootstrap a cluster of its own"}
	}
	message := b.protocol.Answer(b.clock.Now(), asks)
	return reply{Bootstrap: &message, Level: b.opts.FeatureLevel}
}

// remember records a member that looks for a node of this name, and returns the addresses of the others that did.
func (b *bootstrapper) remember(p discovery.Probe) addresses {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.seekers.Add(b.clock.Now(), p)
}

func (b *bootstrapper) seekerAddresses() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.seekers.Addresses(b.clock.Now())
}

// bootstrapNow handles `shoal init`: the node stops waiting for the expected number of nodes.
func (b *bootstrapper) bootstrapNow() reply {
	if b.members.Map() != nil {
		return reply{Refused: "this node is a member of a cluster already"}
	}
	b.mu.Lock()
	b.protocol.RequestInit()
	b.mu.Unlock()
	for end := time.Now().Add(initTimeout); time.Now().Before(end) && !b.tasks.Stopping(); b.tasks.Sleep(pollEvery) {
		if m := b.members.Map(); m != nil {
			return reply{Map: m.Append(nil)}
		}
	}
	return reply{Retry: "not yet: " + b.waitingFor()}
}

// Bootstrap tells the waiting node at a peer address to bootstrap a cluster with the nodes that it can reach, and
// returns the members' names. It uses the settings of tls for connections between nodes.
func Bootstrap(ctx context.Context, addr string, secret []byte, tls TLS, world World) ([]string, error) {
	t := tcp.New(tcp.Config{
		Dial: world.Dial, Secret: secret, IsLoopback: world.IsLoopback, Security: tls.Cluster,
		Certificates: tls.Certificates,
		Self: func() tcp.Identity {
			return tcp.Identity{
				Node: ring.NodeID(world.Random() | 1), Oldest: wire.OldestVersion, Version: wire.ProtocolVersion,
			}
		},
		OnFrame: func(tcp.Source, []byte, bool) {},
	})
	defer t.Close()
	r, err := requester{transport: t}.send(ctx, addr, request{Init: true})
	if err == nil && r.Map == nil {
		err = errors.New(r.Refused + r.Retry)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", addr, err)
	}
	m, err := ring.DecodeMap(r.Map)
	if err != nil {
		return nil, err
	}
	names := make([]string, len(m.Members))
	for i, x := range m.Members {
		names[i] = x.Name
	}
	slices.Sort(names)
	return names, nil
}
