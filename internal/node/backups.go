package node

import (
	"context"
	"errors"

	"shoal/internal/executor"
	"shoal/internal/snapshot/online"
	"shoal/ring"
)

// The node's side of the interfaces of package snapshot/online.

// newSnapshots returns the part that serves this node's snapshots, and the one that reads those of all nodes.
func newSnapshots(e env, data *store, source executor.Snapshots, post courier) (*online.Owner, *online.Saver) {
	owner := online.NewOwner(source, e.self.Name, e.boot)
	saver := &online.Saver{
		Cluster: online.NewCluster(e.tasks.Ctx, snapshotOwners{memberView{e.self.ID, post}, owner}),
		FS:      e.world.FS, Dir: e.opts.Dir, Log: e.log, Go: e.tasks.Spawn,
		StoredBytes: func() int64 { return data.Stats().DiskBytes },
	}
	saver.RemoveUnfinished()
	return owner, saver
}

// snapshotOwners implements online.Members.
type snapshotOwners struct {
	memberView
	own *online.Owner
}

func (o snapshotOwners) Near(id ring.NodeID) bool { return o.Map().Near(id, o.self) }

func (o snapshotOwners) Ask(ctx context.Context, to ring.Member, q online.Request) (online.Reply, error) {
	if to.ID == o.self {
		return o.own.Answer(ctx, q), nil
	}
	switch r, err := o.await(ctx, to, request{Snapshot: &q}); {
	case err != nil:
		return online.Reply{}, err
	case r.Snapshot == nil:
		return online.Reply{}, errors.New("it runs a release without snapshots")
	default:
		return *r.Snapshot, nil
	}
}
