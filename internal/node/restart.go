package node

import (
	"cmp"
	"errors"
	"fmt"
	"sync/atomic"

	"shoal/internal/admin"
	"shoal/internal/discovery"
	"shoal/internal/executor"
	"shoal/ring"
)

// After these failures, the caller must start the node again at once.
var (
	// ErrReset means that the node holds no data and has given up its identity. The next start erases the directory.
	ErrReset = errors.New("the node restarts with an empty data directory and a new identity")
	// ErrForced means that the node has stored the ring map of a RING FORCE, which the next start applies.
	ErrForced = errors.New("the node restarts with the nodes that remain after RING FORCE")
)

// restarter moves a node to another cluster. It leaves a record in the store and stops the node; openStore acts on the
// record at the next start.
type restarter struct {
	env
	executors *executor.Set
	store     metaStore
	progress  *progressKeeper
	forced    atomic.Bool // a forced map is stored, and the node is about to stop
}

var _ admin.Restarter = (*restarter)(nil)

// resolve carries out what package discovery decides about a conflict. The error, if any, must stop the node.
func (r *restarter) resolve(c discovery.Conflict) (held discovery.Contents, err error) {
	outcome := r.executors.Resolve(c, map[discovery.Action]string{
		discovery.Erase: "this node is restarting with a new identity: " + c.Reason,
		discovery.RefuseOperations: c.Reason + ". It holds keys: to copy them out, start it with another --listen; " +
			"then start it with an empty data directory",
	})
	held = outcome.Held
	switch outcome.Action {
	case discovery.Erase:
		r.log.Warn("the node holds no data; erasing its data directory and restarting", "reason", c.Reason)
		return held, cmp.Or(r.store.SetMeta(metaReset, []byte(c.Reason)), ErrReset)
	case discovery.Stop:
		return held, r.opts.unusable("%s. It holds %d keys", c.Reason, held.Keys)
	case discovery.RefuseOperations:
		if outcome.WasServing {
			r.log.Error("refusing all operations", "reason", c.Reason, "keys", held.Keys)
		}
	}
	return held, nil
}

func (r *restarter) ResetAndJoin(addr string) error {
	if err := r.store.SetMeta(metaResetJoin, []byte(addr)); err != nil {
		return err
	}
	held, stop := r.resolve(discovery.Meet(addr))
	if stop != nil {
		r.tasks.FailAfterReply(stop)
		return nil
	}
	if err := r.store.SetMeta(metaResetJoin, nil); err != nil { // a later reset must not use the address
		return err
	}
	return fmt.Errorf("this node holds %d keys and would lose them: use a node with an empty data directory", held.Keys)
}

func (r *restarter) FollowForced(next *ring.Map) error {
	m := r.executors.Map()
	if m != nil && m.Cluster == next.Cluster { // it has already restarted with this map
		return nil
	}
	if m == nil || !next.Succeeds(m) || !next.Knows(r.self.ID) {
		return fmt.Errorf("%s now has a different ring map: run RING STATUS on it", r.opts.Name)
	}
	if err := r.store.SetMeta(metaForced, next.Append(nil)); err != nil {
		return err
	}
	if r.forced.Swap(true) { // each survivor that has restarted offers the map again
		return nil
	}
	r.log.Warn("RING FORCE has removed lost members; restarting with the remaining ones",
		"epoch", next.Epoch, "members", admin.Names(next.Members))
	r.tasks.FailAfterReply(ErrForced)
	return nil
}

// catchUp restarts a node that its cluster has outgrown with the cluster's map, unless its own has changed from the
// given epoch. The next probe decides in that case.
func (r *restarter) catchUp(next *ring.Map, epoch uint64) error {
	if !r.executors.RefuseAt(epoch, ErrRolledBack.Error()) {
		return nil
	}
	r.log.Warn("the data directory went back in time, to before the cluster grew. The node restarts, and syncs with "+
		"the others before it trusts its replicas", "epoch", next.Epoch, "members", admin.Names(next.Members))
	if err := r.progress.markRolledBack(); err != nil {
		return err
	}
	return cmp.Or(r.store.SetMeta(metaForced, next.Append(nil)), ErrRolledBack)
}

// answerForced handles the encoded map of a RING FORCE that ran on another member.
func (r *restarter) answerForced(raw []byte) reply {
	next, err := ring.DecodeMap(raw)
	if err == nil {
		err = r.FollowForced(next)
	}
	if err != nil {
		return reply{Refused: err.Error()}
	}
	return reply{Node: r.self.ID}
}

// discoveredForced handles the map of a RING FORCE that this node missed. Removed matches the start of the error.
func (r *restarter) discoveredForced(next *ring.Map) error {
	if next.Knows(r.self.ID) {
		return r.FollowForced(next)
	}
	return fmt.Errorf("this node was given up as lost by RING FORCE, and %s continued without it. Its data directory "+
		"may hold keys that no other node has: to read them, run "+
		`"shoal serve --isolated --restored --dir %s" with a --port that clients do not use. To rejoin, start it `+
		"with an empty data directory", admin.Names(next.Members), r.opts.Dir)
}
