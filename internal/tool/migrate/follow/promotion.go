package follow

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
)

// After a promotion there are two primaries, and neither lists the other. A Sentinel or a cluster node that is
// cut off knows no better. So the importer remembers the source's servers, and asks each of them at the cut-over.

// maxRemembered bounds the addresses, and the replication IDs, that the importer remembers.
const maxRemembered = 4096

// knownServers holds the latest primaries, replicas and replication IDs that a source has had. It is safe for
// concurrent use.
type knownServers struct {
	mu               sync.Mutex
	addrs, histories []string
}

// update adds the present servers of a source, and returns them.
func (k *knownServers) update(ctx context.Context, s *source) replicaSet {
	present, _ := s.replicas(ctx) // a primary that does not answer adds nothing
	for _, followed := range s.list() {
		primary, _, _ := s.primary(ctx, followed.Addr) // after a failure, it is the followed server
		if !slices.Contains(present.addrs, primary) {
			present.addrs = append(present.addrs, primary)
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.addrs = withLatest(k.addrs, present.addrs)
	k.histories = withLatest(k.histories, present.histories)
	return present
}

// withLatest returns a new list that ends in the latest entries, and has at most maxRemembered.
func withLatest(earlier, latest []string) []string {
	list := slices.DeleteFunc(slices.Clone(earlier), func(x string) bool { return slices.Contains(latest, x) })
	list = append(list, latest...)
	return list[max(0, len(list)-maxRemembered):]
}

func (k *knownServers) list() (addrs, histories []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.addrs, k.histories
}

// refuseSecondPrimary fails if a known server is a primary, and no followed server follows it. It returns the
// servers that cannot be asked. With formerOnly it leaves out those that the source still has.
func (k *knownServers) refuseSecondPrimary(ctx context.Context, s *source, formerOnly bool) (silent []error, _ error) {
	present := k.update(ctx, s)
	addrs, histories := k.list()
	followed, err := s.followedHistories(ctx)
	if err != nil {
		return nil, err
	}
	// Behind address translation, a connected replica's address may lead to an unrelated server. But a replica also
	// counts as connected for a while after a network partition has led to its promotion.
	isSecond := func(addr string, server info) bool {
		unrelated := slices.Contains(present.connected, addr) && !slices.Contains(histories, server["master_replid2"])
		return server["role"] == "master" && !slices.Contains(followed, server["master_replid"]) && !unrelated
	}
	failures, refusals := make([]error, len(addrs)), make([]error, len(addrs))
	var asking sync.WaitGroup
	for n, addr := range addrs {
		asking.Go(func() {
			switch server, err := s.askReplica(ctx, addr); {
			case err != nil && !slices.Contains(present.addrs, addr):
				failures[n] = fmt.Errorf("%s was a server of the source, and cannot be asked (%w)", addr, err)
			case err != nil && !formerOnly:
				failures[n] = fmt.Errorf("%s is a server of the source, and cannot be asked (%w)", addr, err)
			case isSecond(addr, server):
				refusals[n] = errSecondPrimary(addr)
			}
		})
	}
	asking.Wait()
	return slices.DeleteFunc(failures, func(err error) bool { return err == nil }), errors.Join(refusals...)
}

// followedHistories returns the replication IDs of the followed servers. A primary and all servers that follow it have
// the same one, whatever their addresses are.
func (s *source) followedHistories(ctx context.Context) (histories []string, _ error) {
	for _, followed := range s.list() {
		server, err := s.info(ctx, followed.Addr, "replication")
		if err != nil {
			return nil, err
		}
		histories = append(histories, server["master_replid"])
	}
	return histories, nil
}

func errSecondPrimary(addr string) error {
	return fmt.Errorf("the source has a second primary at %s, whose writes the importer does not get: repeat --finish "+
		"when one of the two follows the other. If no client has written to that server, stop it, or restart the "+
		"importer, which then no longer checks it", addr)
}
