package node

import (
	"errors"

	"shoal/engine"
	"shoal/internal/loglimit"
	"shoal/resp"
	"shoal/ring"
)

func (n *Node) openStore() error {
	_, tables := filesKept(n.world.openFiles(resp.DefaultMaxClients))
	o := engine.Options{
		Dir: n.opts.Dir, FS: n.world.FS, Durability: n.opts.Durability,
		Now:         n.wall,
		Random:      func() uint32 { return uint32(n.world.Random()) },
		MachineBoot: n.world.MachineBoot,
		Restored:    n.opts.Restored,
		MemoryBytes: n.opts.MemoryBytes,
		CacheBytes:  n.opts.CacheBytes,
		OpenTables:  int(tables),

		LogKeepBytes: n.opts.LogKeepBytes,

		Log:     n.log,
		OnFatal: n.opts.OnFatal,
	}
	if err := migrate(o.FS, o.Dir, n.opts.Name, n.log); err != nil {
		return err
	}
	if err := ClaimDataDir(o.FS, o.Dir); err != nil {
		return err
	}
	forced, _ := engine.Peek(o, metaForced) // what cannot be read is met again below
	// quorums of the map before may have been such as this node had no part in
	o.Restored = o.Restored || len(forced) > 0
	s, err := engine.Open(o)
	if err == nil && len(forced) > 0 {
		err = beginForced(s, forced)
	}
	if err == nil {
		if why, _ := s.Meta(metaReset); why != nil { // see reset
			if at, _ := s.Meta(metaResetAt); len(at) > 0 {
				n.opts.Join, n.opts.Expect = append(n.opts.Join, string(at)), 0
			}
			if err = errors.Join(s.Close(), engine.Erase(o)); err == nil {
				s, err = engine.Open(o)
			}
		}
	}
	if errors.Is(err, engine.ErrUnreadable) && copiesElsewhere(o) {
		n.log.Error("the store is damaged beyond reading: what it holds is put aside, and the replicas are filled "+
			"from the other members", "dir", o.Dir, "err", err)
		if err := engine.SetAside(o); err != nil {
			return err
		}
		s, err = engine.Open(o)
	}
	if errors.Is(err, engine.ErrUnreadable) {
		return n.opts.unusable("%w", err)
	}
	if err != nil {
		return err
	}
	n.store = &store{
		Store: s, log: n.log, logUnread: &loglimit.Limit{},
		changes: &changes{
			on: func() bool { return n.server != nil && n.server.Tracks() },
			by: func() int64 { return n.mu.Coord.Eval.Writer() },
		},
		written:     func(key []byte) { n.parking.waiters.Changed(key) },
		fatal:       n.fatal,
		partitionOf: func(s ring.Slot) ring.Partition { return n.mu.ring.PartitionOfSlot(s) },
	}
	for _, p := range s.Partitions() {
		s.Expired(p, n.wall()) // what expired before this start is not counted
	}
	return nil
}
