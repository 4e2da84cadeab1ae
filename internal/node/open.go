package node

import (
	"errors"
	"fmt"

	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// openStore opens the data directory, after migrating it or applying what the last boot left to do: a forced ring map
// or an erasure. It may add to the options' join addresses.
func openStore(e env) (*store, error) {
	_, tables := reservedFiles(e.world.openFiles(resp.DefaultMaxClients))
	o := engine.Options{
		Dir: e.opts.Dir, FS: e.world.FS, Durability: e.opts.Durability,
		Now:         e.clock.Wall,
		Random:      func() uint32 { return uint32(e.world.Random()) },
		MachineBoot: e.world.MachineBoot,
		Restored:    e.opts.Restored,
		MemoryBytes: e.opts.MemoryBytes,
		CacheBytes:  e.opts.CacheBytes,
		OpenTables:  int(tables),

		LogKeepBytes: e.opts.LogKeepBytes,

		Log:     e.log,
		OnFatal: e.opts.OnFatal,
	}
	if err := migrate(o.FS, o.Dir, e.opts.Name, e.log); err != nil {
		return nil, err
	}
	if err := ClaimDataDir(o.FS, o.Dir); err != nil {
		return nil, err
	}
	m := storedMap(o)
	o.Threads, o.ThreadOf = e.opts.usableThreads(m), threadOf(e.opts.partitions())
	if m != nil {
		o.ThreadOf = threadOf(m.Q)
	}
	if o.Threads < e.opts.Threads {
		e.log.Warn("running fewer threads than --threads asks for: more than one needs feature level 4 in the cluster",
			"threads", o.Threads)
	}
	forced, _ := engine.Peek(o, metaForced) // Open reports a read error again
	// The replicas cannot be trusted under a forced map: quorums of the old map may not have included this node.
	o.Behind = len(forced) > 0
	o.OnlyCopy = !o.Restored && hasOnlyCopy(o)
	e.log.Info("opening the data directory", "dir", o.Dir)
	s, err := engine.OpenDirectory(o)
	change, failed := errors.AsType[*engine.ThreadChangeError](err)
	if failed && errors.Is(err, engine.ErrFull) && change.From <= e.opts.allowedThreads(m) {
		e.log.Warn("the disk is too full to change the number of threads: free space, and restart this node",
			"threads", change.From, "err", err)
		o.Threads = change.From
		s, err = engine.OpenDirectory(o)
	}
	if err == nil && o.OnlyCopy {
		err = checkStrongState(s)
	}
	if errors.Is(err, engine.ErrWouldLose) {
		return nil, fmt.Errorf("the data directory %s has the only copy of its data, and %w: restore it from a "+
			"backup, or keep a copy of it and start once with --restored to accept the loss", o.Dir, err)
	}
	if err == nil && len(forced) > 0 {
		err = applyForced(s, forced)
	}
	if err == nil {
		if why, _ := s.Meta(metaReset); why != nil { // see restarter.resolve
			if at, _ := s.Meta(metaResetJoin); len(at) > 0 {
				e.opts.Join, e.opts.Expect = append(e.opts.Join, string(at)), 0
			}
			if err = errors.Join(s.Close(), engine.Erase(o)); err == nil {
				s, err = engine.OpenDirectory(o)
			}
		}
	}
	if errors.Is(err, engine.ErrUnreadable) && replicatedElsewhere(o) {
		e.log.Error("the store is too corrupt to open; moving it aside and starting a full sync from the other members",
			"dir", o.Dir, "err", err)
		if err := engine.SetAside(o); err != nil {
			return nil, err
		}
		s, err = engine.OpenDirectory(o)
	}
	if errors.Is(err, engine.ErrUnreadable) {
		return nil, e.opts.unusable("%w", err)
	}
	if err != nil {
		return nil, err
	}
	for _, rows := range s.Stores() {
		for _, p := range rows.Partitions() {
			rows.Expired(p, e.clock.Wall()) // discards the count of keys that expired before this boot
		}
	}
	return &store{
		Directory: s, log: e.log, tasks: e.tasks, onFatal: e.opts.OnFatal, survivors: survivorsOfForce(m, forced),
	}, nil
}

// survivorsOfForce returns the members of the map that replaces m at this start, if RING FORCE has made it.
func survivorsOfForce(m *ring.Map, raw []byte) []ring.Member {
	next, err := ring.DecodeMap(raw)
	if err != nil || m == nil || next.Cluster == m.Cluster { // see restarter.catchUp
		return nil
	}
	return next.Members
}

// storedMap returns the ring map of a data directory that is not open, or nil.
func storedMap(o engine.Options) *ring.Map {
	raw, _ := engine.Peek(o, metaMap) // the start reports an error later
	m, _ := ring.DecodeMap(raw)
	return m
}

// hasOnlyCopy reports whether, according to a data directory's ring map, no other member has replicas of its data.
func hasOnlyCopy(o engine.Options) bool { return storedMap(o) != nil && !replicatedElsewhere(o) }

// checkStrongState closes the store and fails if a strong database would be deleted because its state is corrupt.
func checkStrongState(s *engine.Directory) error {
	raw, _ := s.Meta(metaMap) // hasOnlyCopy has read it
	m, err := ring.DecodeMap(raw)
	if err != nil {
		return nil
	}
	stores := s.Stores()
	look := func(ref wire.Ref) (causal.Row, error) {
		return stores[threadOf(m.Q)(ref.Partition, len(stores))].Look(ref)
	}
	if strong.CheckHeaders(look, m.Q) == nil {
		return nil
	}
	_ = s.Close() // the corruption matters more
	return fmt.Errorf("the state of a strong database is corrupt, so %w", engine.ErrWouldLose)
}

// applyForced makes a forced map the node's ring map.
func applyForced(s *engine.Directory, raw []byte) error {
	if err := s.SetMeta(metaMap, raw); err != nil {
		return err
	}
	return s.SetMeta(metaForced, nil)
}
