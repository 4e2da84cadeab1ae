package executor

import (
	"cmp"
	"slices"

	"shoal/internal/admin"
	"shoal/internal/member"
	"shoal/internal/wire"
	"shoal/ring"
)

// FollowsImportedWrites sends a read to each strong database under import, and reports whether all have answered. A
// read takes the way of the writes that this node has forwarded, so those have then reached the leader or failed.
func (s *Set) FollowsImportedWrites() bool {
	m := s.Map()
	results := s.readIndexes((m.Imports() & m.RaftDatabases()).List())
	return !slices.ContainsFunc(results, func(r wire.Result) bool { return r.Status != wire.OK })
}

// ObstacleToSettle returns what the node lacks for a step of IMPORT SETTLE that began at the given time. The step for
// clients needs only the request's ring map.
func (s *Set) ObstacleToSettle(q admin.SettleRequest, began int64) (first member.Obstacle) {
	s.Map() // so that no executor lags
	for _, x := range s.all {
		first = cmp.Or(first, x.obstacleToSettle(q, began))
	}
	return first
}

func (x *Executor) obstacleToSettle(q admin.SettleRequest, began int64) (o member.Obstacle) {
	x.tick(func(now int64) {
		switch m := x.member.Map(); {
		case m == nil || m.Epoch != q.Epoch || x.service.closed:
			o.Why = member.OtherMap
		case q.Step == admin.SettleClients:
		case q.Step == admin.SettleWrites:
			o = x.member.AwaitWrites(began)
		default:
			o = x.member.AwaitSyncs(cmp.Or(q.Databases, ring.AllDatabases), now, began)
		}
	})
	return o
}
