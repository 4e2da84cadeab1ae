package follow

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
)

// A primary that a failover has replaced does not know it, and neither does a Sentinel that is cut off with it. Only
// the promoted replica can tell. The old primary no longer lists that one, so the importer remembers the replicas.

// maxRemembered bounds the addresses, and the replication IDs, that the importer remembers.
const maxRemembered = 256

// knownReplicas holds the latest replicas and replication IDs that a source has had. It is safe for concurrent use.
type knownReplicas struct {
	mu  sync.Mutex
	all replicaSet
}

// update adds the present replicas, and returns a copy of all. A Redis Cluster has none, because its nodes agree on
// their primaries.
func (k *knownReplicas) update(ctx context.Context, s *source) replicaSet {
	if s.list()[0].Slots != nil {
		return replicaSet{}
	}
	now, _ := s.replicas(ctx) // a primary that does not answer adds nothing
	k.mu.Lock()
	defer k.mu.Unlock()
	k.all = replicaSet{addrs: withLatest(k.all.addrs, now.addrs), histories: withLatest(k.all.histories, now.histories)}
	return k.all
}

// withLatest returns a new list that ends in the latest entries, and has at most maxRemembered.
func withLatest(earlier, latest []string) []string {
	list := slices.DeleteFunc(slices.Clone(earlier), func(x string) bool { return slices.Contains(latest, x) })
	list = append(list, latest...)
	return list[max(0, len(list)-maxRemembered):]
}

// refusePromotion fails if a replica has become a primary beside the source's. It returns the replicas that have left
// the source and cannot be asked.
func (k *knownReplicas) refusePromotion(ctx context.Context, s *source) (silent []error, _ error) {
	known := k.update(ctx, s)
	if len(known.addrs) == 0 {
		return nil, nil
	}
	// All servers that follow the source's primary have its replication ID, whatever their addresses are.
	followed, err := s.info(ctx, s.list()[0].Addr, "replication")
	if err != nil {
		return nil, err
	}
	present, _ := s.replicas(ctx) // the freeze reports those of them that do not answer
	failures, promotions := make([]error, len(known.addrs)), make([]error, len(known.addrs))
	var asking sync.WaitGroup
	for n, addr := range known.addrs {
		asking.Go(func() {
			server, err := s.askReplica(ctx, addr)
			switch {
			case err != nil && !slices.Contains(present.addrs, addr):
				failures[n] = fmt.Errorf("the former replica at %s cannot be asked (%w)", addr, err)
			case server["role"] == "master" && server["master_replid"] != followed["master_replid"] &&
				slices.Contains(known.histories, server["master_replid2"]):
				promotions[n] = errPromoted(addr)
			}
		})
	}
	asking.Wait()
	return slices.DeleteFunc(failures, func(err error) bool { return err == nil }), errors.Join(promotions...)
}

func errPromoted(addr string) error {
	return fmt.Errorf("the replica at %s has become a primary, and may have writes that the source lacks: repeat "+
		"--finish when one of the two follows the other. If it is no longer a part of the source, restart the importer",
		addr)
}
