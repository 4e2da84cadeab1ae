package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/migrate/compare"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/remote"
	"shoal/ring"
)

const askTimeout = 10 * time.Second

// shard is a server whose keys are imported: the source itself, or one primary of a Redis Cluster.
type shard struct {
	Addr  string   `json:"addr"`
	Slots [][2]int `json:"slots"` // first and last, ascending; nil outside a cluster
}

// owner returns a function that reports whether the shard has a key, or nil if it has all.
func (s shard) owner() func(key []byte) bool {
	if s.Slots == nil {
		return nil
	}
	var owned [ring.Slots]bool
	for _, r := range s.Slots {
		for slot := max(r[0], 0); slot <= min(r[1], ring.Slots-1); slot++ {
			owned[slot] = true
		}
	}
	return func(key []byte) bool { return owned[ring.SlotOf(key)] }
}

var errSlotsMoved = errors.New(rewrite.ReasonSlotsMove)

// source asks the servers of the source about their state. It is safe for concurrent use.
type source struct {
	options    remote.Options
	masterName string // at the Sentinel, if that is known

	turning sync.Mutex // keeps an older answer of the Sentinel from replacing a newer one

	mu      sync.Mutex
	shards  []shard // a failover changes an address
	clients map[string]*redis.Client
}

// at returns the options for one of the source's servers.
func (s *source) at(addr string) remote.Options {
	o := s.options
	o.Addr = addr
	return o
}

func (s *source) client(addr string) *redis.Client {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.clients[addr] == nil {
		o := s.at(addr).Redis(0)
		o.ReadTimeout, o.WriteTimeout, o.DialerRetries = askTimeout, askTimeout, 1
		s.clients[addr] = redis.NewClient(o)
	}
	return s.clients[addr]
}

func (s *source) close() {
	for _, c := range s.clients {
		_ = c.Close() // no reply is awaited
	}
}

func (s *source) list() []shard {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.shards
}

func (s *source) setShards(shards []shard) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shards = shards
}

// servers returns the shards for a comparison.
func (s *source) servers() (servers []compare.Shard) {
	for _, shard := range s.list() {
		servers = append(servers, compare.Shard{Options: s.at(shard.Addr), Owns: shard.owner()})
	}
	return servers
}

// info holds the fields of one section of INFO.
type info map[string]string

func (i info) number(field string) int64 {
	n, _ := strconv.ParseInt(i[field], 10, 64) // a missing field is 0
	return n
}

// commandStats begins the field that has the statistics of a command.
const commandStats = "cmdstat_"

// calls returns how often a command has run. A refused call does not count.
func (i info) calls(command string) int64 {
	count, _, _ := strings.Cut(strings.TrimPrefix(i[commandStats+command], "calls="), ",")
	n, _ := strconv.ParseInt(count, 10, 64) // a missing field is 0
	return n
}

func (s *source) info(ctx context.Context, addr, section string) (info, error) {
	text, err := s.client(addr).Info(ctx, section).Result()
	if err != nil {
		return nil, fmt.Errorf("the source at %s: %w", addr, err)
	}
	fields := info{}
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
			fields[name] = value
		}
	}
	return fields, nil
}

// discover returns the shards as one server knows them, ordered by their slots.
func (s *source) discover(ctx context.Context, addr string) ([]shard, error) {
	if cluster, err := s.info(ctx, addr, "cluster"); err != nil || cluster["cluster_enabled"] != "1" {
		return []shard{{Addr: addr}}, err
	}
	//lint:ignore SA1019 Sources before Redis 7.0 have no CLUSTER SHARDS.
	ranges, err := s.client(addr).ClusterSlots(ctx).Result()
	if err != nil {
		return nil, fmt.Errorf("the source at %s: %w", addr, err)
	}
	return shardsOf(ranges, addr)
}

// shardsOf groups the reply to CLUSTER SLOTS by primary. A server without a host name is on the host that was asked.
func shardsOf(ranges []redis.ClusterSlot, asked string) (shards []shard, _ error) {
	slices.SortFunc(ranges, func(a, b redis.ClusterSlot) int { return cmp.Compare(a.Start, b.Start) })
	next := 0
	for _, r := range ranges {
		if r.Start != next || len(r.Nodes) == 0 {
			break
		}
		addr := r.Nodes[0].Addr
		if strings.HasPrefix(addr, ":") {
			addr = asked[:strings.LastIndexByte(asked, ':')] + addr
		}
		at := slices.IndexFunc(shards, func(s shard) bool { return s.Addr == addr })
		if at < 0 {
			at, shards = len(shards), append(shards, shard{Addr: addr})
		}
		shards[at].Slots, next = append(shards[at].Slots, [2]int{r.Start, r.End}), r.End+1
	}
	if next != ring.Slots {
		return nil, fmt.Errorf("no shard of the source serves slot %d", next)
	}
	return shards, nil
}

// refresh learns of failovers from the Sentinel, or from the first server of a Redis Cluster that answers. It returns
// errSlotsMoved, or nil.
func (s *source) refresh(ctx context.Context) error {
	known := s.list()
	if known[0].Slots == nil {
		s.followMaster(ctx)
		return nil
	}
	for _, asked := range slices.Concat(known, []shard{{Addr: s.options.Addr}}) {
		found, err := s.discover(ctx, asked.Addr)
		if err != nil {
			continue
		}
		if !slices.EqualFunc(known, found, func(a, b shard) bool { return slices.Equal(a.Slots, b.Slots) }) {
			return errSlotsMoved
		}
		s.setShards(found)
		break
	}
	return nil
}

// maxChain bounds the replicas between a followed server and its primary, because replicas can form a circle.
const maxChain = 16

// primary returns the address of the server that takes the writes of the one at addr, and that of the first
// replica on the way whose link is down, or "". A server on the way that cannot be asked is taken for the primary,
// which callers then cannot ask either.
func (s *source) primary(ctx context.Context, addr string) (primary, unlinked string, err error) {
	at, err := s.info(ctx, addr, "replication")
	for hops := 0; at["role"] == "slave"; hops++ {
		if hops == maxChain {
			return addr, unlinked, fmt.Errorf("the replica at %s leads to no primary: correct REPLICAOF there", addr)
		}
		if unlinked == "" && at["master_link_status"] != "up" {
			unlinked = addr
		}
		addr = net.JoinHostPort(at["master_host"], at["master_port"])
		at, _ = s.info(ctx, addr, "replication") // after a failure it has no role
	}
	return addr, unlinked, err
}
