package follow

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"
)

// A Sentinel stands for whichever server it calls the master. For some seconds after a failover, the old master still
// calls itself one, so the Sentinel is asked.

func isSentinel(server info) bool {
	return server["redis_mode"] == "sentinel" || server["server_mode"] == "sentinel"
}

// master is what a Sentinel says about a master.
type master struct {
	name, addr  string
	failingOver bool
}

// askSentinel returns the master of the import, or the only one that the Sentinel monitors if its name is not known.
func (s *source) askSentinel(ctx context.Context) (master, error) {
	sentinel := s.options.Addr
	masters := redis.NewMapStringStringSliceCmd(ctx, "SENTINEL", "MASTERS")
	if err := s.client(sentinel).Process(ctx, masters); err != nil {
		return master{}, fmt.Errorf("the Sentinel at %s: %w", sentinel, err)
	}
	var m master
	var all []string
	for _, fields := range masters.Val() {
		if s.masterName != "" && fields["name"] != s.masterName {
			continue
		}
		m = master{
			name: fields["name"], addr: net.JoinHostPort(fields["ip"], fields["port"]),
			failingOver: strings.Contains(fields["flags"], "failover_in_progress"),
		}
		all = append(all, fmt.Sprintf("%q at %s", m.name, m.addr))
	}
	switch {
	case len(all) == 1:
		return m, nil
	case s.masterName != "":
		return master{}, fmt.Errorf("the Sentinel at %s no longer monitors %q", sentinel, s.masterName)
	case len(all) == 0:
		return master{}, fmt.Errorf("%s is a Sentinel that monitors no master: give the address of a server", sentinel)
	}
	slices.Sort(all)
	return master{}, fmt.Errorf("%s is a Sentinel of several masters: give the address of one of %s", sentinel,
		strings.Join(all, ", "))
}

// hasSentinel reports whether the user has named a Sentinel. Any other single server is followed at the given address.
func (s *source) hasSentinel() bool {
	first := s.list()[0]
	return first.Slots == nil && first.Addr != s.options.Addr
}

// turnToMaster makes the Sentinel's present master the shard. Without a Sentinel it returns the zero value.
func (s *source) turnToMaster(ctx context.Context) (master, error) {
	if !s.hasSentinel() {
		return master{}, nil
	}
	s.turning.Lock()
	defer s.turning.Unlock()
	m, err := s.askSentinel(ctx)
	if err == nil {
		s.setShards([]shard{{Addr: m.addr}})
	}
	return m, err
}

// followMaster is turnToMaster for a caller that stays with the last master while the Sentinel is down.
func (s *source) followMaster(ctx context.Context) { _, _ = s.turnToMaster(ctx) }

// settledMaster is turnToMaster for the cut-over, which must be certain.
func (s *source) settledMaster(ctx context.Context) (master, error) {
	m, err := s.turnToMaster(ctx)
	switch {
	case err != nil:
		return m, fmt.Errorf("the master cannot be confirmed (%w): repeat --finish when the Sentinel names it", err)
	case m.failingOver:
		return m, fmt.Errorf("the Sentinel is replacing the master at %s: repeat --finish after the failover", m.addr)
	}
	return m, nil
}

// confirmMaster fails unless the master is still the one that settledMaster has returned.
func (s *source) confirmMaster(ctx context.Context, before master) error {
	now, err := s.settledMaster(ctx)
	if err == nil && now != before {
		return fmt.Errorf("the master has moved from %s to %s during the cut-over: repeat --finish", before.addr,
			now.addr)
	}
	return err
}
