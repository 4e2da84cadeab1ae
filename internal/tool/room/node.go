package room

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/remote"
)

// askTimeout is how long a node has to answer.
const askTimeout = 5 * time.Second

// node is what one node has reported.
type node struct {
	remote.Options
	id                string
	limit, data       int64 // bytes; a limit of 0 is none
	policy            string
	site              string // "": the cluster has no sites
	evicted           int64
	uptime            int64 // seconds
	members, replicas int64 // of the site, and of each key in it
}

func ask(ctx context.Context, o remote.Options) (node, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	options := o.Redis(0)
	options.DialerRetries = 1
	client := remote.NewClient(options)
	defer client.Close()
	text, err := client.Info(ctx, "server", "memory", "stats", "ring", "sites").Result()
	switch {
	case redis.HasErrorPrefix(err, "NOPERM"):
		return node{}, errors.New("the user may not run INFO (allow it with +info)")
	case err != nil:
		return node{}, fmt.Errorf("%s does not answer INFO (%w)", o.Addr, err)
	}
	return parseInfo(o, text)
}

func parseInfo(o remote.Options, text string) (node, error) {
	fields := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}
	n := node{Options: o, id: fields["run_id"], policy: fields["maxmemory_policy"], site: fields["sites_own"]}
	numbers := []struct {
		name string
		into *int64
	}{
		{"maxmemory", &n.limit}, {"used_memory_dataset", &n.data}, {"evicted_keys", &n.evicted},
		{"uptime_in_seconds", &n.uptime}, {"ring_members", &n.members}, {"ring_n", &n.replicas},
	}
	for _, number := range numbers {
		value, err := strconv.ParseInt(fields[number.name], 10, 64)
		if err != nil {
			return node{}, fmt.Errorf("%s does not report %s in INFO", o.Addr, number.name)
		}
		*number.into = value
	}
	return n, nil
}

// free returns how many bytes of evenly spread data the cluster takes until this node is at its limit.
func (n node) free() float64 {
	share := min(1, float64(max(n.replicas, 1))/float64(max(n.members, 1)))
	return float64(max(0, n.limit-n.data)) / share
}

func (n node) evicts() bool { return n.policy != "noeviction" }

func (n node) mayEvict() bool { return n.evicts() && n.limit > 0 }

// isEvicting reports whether the node is above its limit, and about to delete keys for that.
func (n node) isEvicting() bool { return n.mayEvict() && n.data > n.limit }
