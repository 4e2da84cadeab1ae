package follow

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// A failover promotes a replica, and stopping a frozen primary causes one. So a freeze has to cover the replicas.

// replicaTimeout bounds the wait for a replica's first answer, during which the source may be frozen.
const replicaTimeout = 3 * time.Second

// replicaSet holds the servers that may take the place of the source's primaries.
type replicaSet struct {
	addrs     []string
	connected []string // those of addrs that a primary lists
	histories []string // the primaries' present and previous replication IDs
}

// add ignores a replica without a port, such as the importer itself.
func (r *replicaSet) add(host, port string) {
	addr := net.JoinHostPort(host, port)
	if port != "" && port != "0" && !slices.Contains(r.addrs, addr) {
		r.addrs = append(r.addrs, addr)
	}
}

// addConnected takes a primary's INFO replication.
func (r *replicaSet) addConnected(primary info) {
	r.histories = append(r.histories, primary["master_replid"])
	if previous := primary["master_replid2"]; strings.Trim(previous, "0") != "" {
		r.histories = append(r.histories, previous)
	}
	for n := range primary.number("connected_slaves") {
		fields := map[string]string{}
		for field := range strings.SplitSeq(primary[fmt.Sprint("slave", n)], ",") {
			name, value, _ := strings.Cut(field, "=")
			fields[name] = value
		}
		r.add(fields["ip"], fields["port"])
		r.connected = append(r.connected, net.JoinHostPort(fields["ip"], fields["port"]))
	}
}

// addClustered takes the reply to CLUSTER NODES.
func (r *replicaSet) addClustered(nodes string) {
	for line := range strings.Lines(nodes) {
		words := strings.Fields(line)
		if len(words) < 3 || !slices.Contains(strings.Split(words[2], ","), "slave") {
			continue
		}
		addr, _, _ := strings.Cut(words[1], "@")
		if colon := strings.LastIndexByte(addr, ':'); colon > 0 { // an IPv6 address has no brackets here
			r.add(addr[:colon], addr[colon+1:])
		}
	}
}

// replicas asks the primaries for their replicas. The Sentinel or the Redis Cluster adds those that are not connected,
// if the user may ask it.
func (s *source) replicas(ctx context.Context) (replicaSet, error) {
	var r replicaSet
	for _, shard := range s.list() {
		addr, _, err := s.primary(ctx, shard.Addr)
		if err != nil {
			return r, err
		}
		primary, err := s.info(ctx, addr, "replication")
		if err != nil {
			return r, err
		}
		r.addConnected(primary)
		if host, port, _ := net.SplitHostPort(shard.Addr); addr != shard.Addr { // it may be a replica's replica
			r.add(host, port)
		}
	}
	if first := s.list()[0]; first.Slots != nil {
		r.addClustered(s.client(first.Addr).ClusterNodes(ctx).Val())
	} else if s.hasSentinel() {
		known := redis.NewMapStringStringSliceCmd(ctx, "SENTINEL", "SLAVES", s.masterName)
		_ = s.client(s.options.Addr).Process(ctx, known) // a failure leaves the list empty
		for _, fields := range known.Val() {
			r.add(fields["ip"], fields["port"])
		}
	}
	slices.Sort(r.addrs)
	return r, nil
}

// eachReplica calls visit for all replicas at once, and returns an error for each one where that has failed.
func (s *source) eachReplica(ctx context.Context, visit func(context.Context, string) error) []error {
	r, err := s.replicas(ctx)
	if err != nil {
		return []error{fmt.Errorf("the replicas cannot be listed, and may not be frozen (%w)", err)}
	}
	failures := make([]error, len(r.addrs))
	var visits sync.WaitGroup
	for n, addr := range r.addrs {
		visits.Go(func() {
			err := s.requireHistory(ctx, addr, r.histories)
			if err == nil {
				err = visit(ctx, addr)
			}
			if err != nil {
				failures[n] = fmt.Errorf("the replica at %s is not frozen (%w)", addr, err)
			}
		})
	}
	visits.Wait()
	return slices.DeleteFunc(failures, func(err error) bool { return err == nil })
}

// requireHistory fails unless a server has the source's data. Behind address translation, the address that a replica
// announces may lead the importer to an unrelated server, which must not be frozen.
func (s *source) requireHistory(ctx context.Context, addr string, histories []string) error {
	server, err := s.askReplica(ctx, addr)
	if err == nil && !slices.Contains(histories, server["master_replid"]) {
		return errors.New("the server at that address does not have the source's replication ID")
	}
	return err
}

// askReplica returns INFO replication of a server that may be down.
func (s *source) askReplica(ctx context.Context, addr string) (info, error) {
	o := s.at(addr).Redis(0)
	o.DialTimeout = replicaTimeout
	o.ReadTimeout = replicaTimeout
	o.DialerRetries = 1
	o.MaxRetries = -1
	client := redis.NewClient(o)
	defer client.Close()
	reply := client.InfoMap(ctx, "replication")
	return reply.Val()["Replication"], reply.Err()
}
