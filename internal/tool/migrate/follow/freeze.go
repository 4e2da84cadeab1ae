package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

// A primary refuses writes, and still serves reads, while it has fewer replicas than this setting asks for.
const (
	freezeSetting = "min-replicas-to-write"
	freezeValue   = 99
)

// frozen reports whether all primaries refuse writes, and the followed servers have all that they accepted. A lower
// setting than freezeValue does not count, because it refuses writes only until a replica returns.
func (s *source) frozen(ctx context.Context) (bool, error) {
	for _, shard := range s.list() {
		addr, _, err := s.primary(ctx, shard.Addr)
		if err != nil {
			return false, err
		}
		setting, err := s.client(addr).ConfigGet(ctx, freezeSetting).Result()
		if err != nil {
			return false, fmt.Errorf("CONFIG GET on %s: %w", addr, err)
		}
		primary, err := s.info(ctx, addr, "replication")
		_, enforced := primary["min_slaves_good_slaves"]
		if err != nil || !enforced || info(setting).number(freezeSetting) < freezeValue {
			return false, err
		}
	}
	err := s.awaitReplicas(ctx)
	return err == nil, err
}

// replicaPatience bounds the wait for a followed replica to receive the last writes of its primary.
const replicaPatience = time.Minute

// errPrimaryUnknown means that a replica has a link to its primary, which the importer cannot ask.
var errPrimaryUnknown = errors.New("its primary cannot be asked for the replication offset")

// awaitReplicas returns once each followed replica has all that its primary had at the time of the call.
func (s *source) awaitReplicas(ctx context.Context) (unknown error) {
	for _, shard := range s.list() {
		switch err := s.awaitReplica(ctx, shard.Addr); {
		case errors.Is(err, errPrimaryUnknown):
			unknown = err
		case err != nil:
			return err
		}
	}
	return unknown
}

func (s *source) awaitReplica(ctx context.Context, addr string) error {
	primaryAddr, unlinked, err := s.primary(ctx, addr)
	if err != nil || primaryAddr == addr {
		return err
	}
	primary, askErr := s.info(ctx, primaryAddr, "replication")
	for began := time.Now(); ; {
		followed, err := s.info(ctx, addr, "replication")
		switch {
		case err != nil:
			return err
		case unlinked != "" || followed["master_link_status"] != "up":
			return fmt.Errorf("the replica at %s has no link to its primary, and may lack writes: restore the link, "+
				"or run REPLICAOF NO ONE there if the primary is gone", cmp.Or(unlinked, addr))
		case askErr != nil:
			return fmt.Errorf("the replica at %s may be behind: %w (%w)", addr, errPrimaryUnknown, askErr)
		case followed.number("master_repl_offset") >= primary.number("master_repl_offset"):
			return nil
		case time.Since(began) > replicaPatience || !sleep.For(ctx, pollInterval):
			return fmt.Errorf("the replica at %s does not catch up with its primary", addr)
		}
	}
}

// freezer changes the setting on servers of the source, and remembers how to undo that.
type freezer struct {
	source *source

	mu      sync.Mutex // lets only one server be changed at a time
	changed []formerSetting
}

type formerSetting struct{ addr, value string }

// freezePrimaries makes all primaries refuse writes. Also after an error, thaw undoes what it did.
func (f *freezer) freezePrimaries(ctx context.Context) error {
	for _, shard := range f.source.list() {
		addr, _, err := f.source.primary(ctx, shard.Addr)
		if err != nil {
			return err
		}
		if err := f.freeze(ctx, addr); err != nil {
			return fmt.Errorf("cannot freeze %s: %w", addr, err)
		}
	}
	return nil
}

// freeze changes one server. On a replica, the setting has no effect until a failover promotes it.
func (f *freezer) freeze(ctx context.Context, addr string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	setting, err := f.source.freezeSettings(ctx, addr)
	if err != nil {
		return err
	}
	err = f.source.client(addr).ConfigSet(ctx, freezeSetting, strconv.Itoa(freezeValue)).Err()
	var refusal redis.Error
	if !errors.As(err, &refusal) { // without a reply, the setting may have changed too
		f.changed = append(f.changed, formerSetting{addr, setting[freezeSetting]})
	}
	return err
}

// thaw restores the settings in reverse order, because one server may have been changed under two addresses.
func (f *freezer) thaw(ctx context.Context) (failures error) {
	for _, former := range slices.Backward(f.changed) {
		err := f.source.client(former.addr).ConfigSet(context.WithoutCancel(ctx), freezeSetting, former.value).Err()
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("%s may still refuse writes: run CONFIG SET %s %s there (%w)",
				former.addr, freezeSetting, former.value, err))
		}
	}
	return failures
}

// freezeSettings returns a server's settings that concern the freeze, and fails if they rule it out.
func (s *source) freezeSettings(ctx context.Context, addr string) (info, error) {
	setting, err := s.client(addr).ConfigGet(ctx, "min-replicas-*").Result()
	if err == nil && setting["min-replicas-max-lag"] == "0" {
		err = errors.New("min-replicas-max-lag is 0, which turns " + freezeSetting + " off: set it to 10")
	}
	return setting, err
}

// requireFrozenReplica fails if a replica would accept writes after its promotion.
func (s *source) requireFrozenReplica(ctx context.Context, addr string) error {
	setting, err := s.freezeSettings(ctx, addr)
	if err == nil && setting.number(freezeSetting) < freezeValue {
		err = fmt.Errorf("its %s is %s", freezeSetting, setting[freezeSetting])
	}
	return err
}

// freezeWarnings names the servers that an interrupted cut-over may have left frozen. The source may be gone, or need
// credentials that the user has not given.
func (s *source) freezeWarnings(ctx context.Context) (warnings []string) {
	ctx, cancel := context.WithTimeout(ctx, replicaTimeout)
	defer cancel()
	var addrs []string
	for _, shard := range s.list() {
		addr, _, _ := s.primary(ctx, shard.Addr) // CONFIG GET fails too
		addrs = append(addrs, addr)
	}
	replicas, err := s.replicas(ctx)
	unknown := err != nil
	for _, addr := range append(addrs, replicas.addrs...) {
		setting, err := s.client(addr).ConfigGet(ctx, freezeSetting).Result()
		unknown = unknown || err != nil
		if info(setting).number(freezeSetting) >= freezeValue {
			warnings = append(warnings, fmt.Sprintf("the source at %s is still frozen: to let it accept writes, "+
				"restore %s there with CONFIG SET, usually to 0", addr, freezeSetting))
		}
	}
	if unknown {
		warnings = append(warnings, fmt.Sprintf("cannot check whether the source is frozen: if a cut-over was "+
			"interrupted, restore %s on its primaries and their replicas, usually to 0", freezeSetting))
	}
	return warnings
}
