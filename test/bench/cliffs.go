//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"

	"github.com/redis/go-redis/v9"
)

// cliff is data on which a cost could grow with a size, although the operation touches little of it. Each is measured
// at a usual size and at ten times that.
type cliff struct {
	name   string
	size   int
	unit   string // of size
	shoal  system
	fill   func(ctx context.Context, t *target, size int) error
	probes []probe
}

// probe is one figure of a cliff.
type probe struct {
	name    string
	unit    string
	measure func(ctx context.Context, t *target, size int) (float64, error) // NaN: it does not apply to the system
	once    bool                                                            // it cannot be repeated
}

var (
	smallMemory = system{"shoal", 3, "everysec", startShoal, []string{"--memory", "16mb"}}
	twoNodes    = system{"shoal", 2, "everysec", startShoal, nil}
)

var cliffs = []cliff{
	{"Cache", 2, "MB of `maxmemory`", threeNodes, limitMemory, []probe{
		setNewKeys,
		{"Most data during those SETs", "times `maxmemory`", peakData, false},
		{"Those SETs without a limit", "CPU µs", costWithoutLimit, false},
		{"With a limit against without, in alternating runs", "times the CPU", evictionRatio, false},
	}},
	{"Keyspace", 100_000, "keys", threeNodes, func(context.Context, *target, int) error { return nil }, []probe{
		{"Resident memory of one node", "bytes per key", memoryPerKey, true},
		cpuPer("RANDOMKEY", 1, func(int) request { return request{"RANDOMKEY"} }),
	}},
	{"String", 100_000, "bytes", threeNodes, fillString, []probe{
		cpuPer("SETBIT", 1, setBit),
		bytesPer("SETBIT", setBit),
		cpuPer("SETRANGE", 1, func(size int) request { return request{"SETRANGE", "s", rand.IntN(size), "abcd"} }),
		cpuPer("EXPIRE", 1, func(int) request { return request{"EXPIRE", "s", 3600 + rand.IntN(3600)} }),
		cpuPer("APPEND", 1, func(int) request { return request{"APPEND", "s", "a"} }),
	}},
	{"HyperLogLog", 10_000, "elements", threeNodes, fillHyperLogLog, []probe{
		cpuPer("PFADD, pipelined", 16, func(int) request { return request{"PFADD", "h", rand.Uint64()} }),
	}},
	{"Hashes, four times `--memory`", 5000, "fields", smallMemory, fillColdHashes, []probe{
		cpuPer("HGET", 1, func(size int) request { return append(request{"HGET"}, coldField(size)...) }),
		cpuPer("HSET", 1, setColdField),
		bytesPer("HSET", setColdField),
	}},
	{"Hash", 100_000, "fields", twoNodes, fillHash, []probe{
		{"Longest wait beside a join", "ms", waitBesideJoin, true},
		waitBeside("COPY", request{"COPY", "{h}0", "{h}1", "REPLACE"}),
		waitBeside("RENAME", request{"RENAME", "{h}0", "{h}2"}, request{"RENAME", "{h}2", "{h}0"}),
	}},
	{"Hash with field TTLs", 100_000, "fields", threeNodes, fillTimedHash, []probe{
		cpuPer("HEXPIRE", 1, func(size int) request {
			return request{"HEXPIRE", "h", 3600 + rand.IntN(3600), "FIELDS", 1, fieldName(rand.IntN(size))}
		}),
		cpuPer("HTTL", 1, func(size int) request {
			return request{"HTTL", "h", "FIELDS", 1, fieldName(rand.IntN(size))}
		}),
		cpuPer("HSETEX of fields that expire", 1, func(int) request {
			return request{"HSETEX", "h", "PX", 100, "FIELDS", 1, rand.Uint64(), stockValue}
		}),
		cpuPer("HLEN", 1, func(int) request { return request{"HLEN", "h"} }),
	}},
	{"Stream", 10_000, "pending entries", threeNodes, fillPending, []probe{
		cpuPer("XPENDING", 1, func(int) request { return request{"XPENDING", "x", "g"} }),
		cpuPer("XINFO CONSUMERS", 1, func(int) request { return request{"XINFO", "CONSUMERS", "x", "g"} }),
		cpuPer("XREADGROUP from 0", 1, func(int) request {
			return request{"XREADGROUP", "GROUP", "g", "c9", "COUNT", 10, "STREAMS", "x", "0"}
		}),
	}},
}

// costProbe measures a request that 50 clients send.
func costProbe(name, unit string, pipeline int, next func(size int) request, figure func(unitCost) float64) probe {
	return probe{name: name, unit: unit, measure: func(ctx context.Context, t *target, size int) (float64, error) {
		c, err := t.cost(ctx, func() (int, error) {
			return t.load(ctx, targetClients, pipeline, func() request { return next(size) })
		})
		return figure(c), err
	}}
}

func cpuPer(name string, pipeline int, next func(size int) request) probe {
	return costProbe(name, "CPU µs", pipeline, next, func(c unitCost) float64 { return c.cpu })
}

func bytesPer(name string, next func(size int) request) probe {
	return costProbe(name, "bytes written", 1, next, func(c unitCost) float64 { return c.written })
}

// waitBeside measures how long other clients wait while one sends the requests.
func waitBeside(name string, requests ...request) probe {
	measure := func(ctx context.Context, t *target, _ int) (float64, error) {
		return t.longestWait(ctx, func() error {
			return t.fill(ctx, len(requests), 1, func(i int) request { return requests[i] })
		})
	}
	return probe{name: "Longest wait beside " + name, unit: "ms", measure: measure}
}

// limitMemory sets maxmemory and fills the cache. 0 removes the limit, and with it the tracking of key uses.
func limitMemory(ctx context.Context, t *target, megabytes int) error {
	limit, policy, err := int64(megabytes)<<20, "allkeys-lru", error(nil)
	if limit == 0 {
		policy = "noeviction"
	}
	for _, p := range t.Processes[:len(t.addrs)] {
		err = errors.Join(err, ask(p, func(r *redis.Client) error {
			return r.Do(ctx, "CONFIG", "SET", "maxmemory-policy", policy, "maxmemory", limit).Err()
		}))
	}
	if err != nil {
		return err
	}
	return t.fill(ctx, int(limit)/len(cacheValue), 200, func(int) request { return newKey() })
}

var cacheValue = strings.Repeat("v", 128)

func newKey() request { return request{"SET", fmt.Sprintf("%016x", rand.Uint64()), cacheValue} }

var setNewKeys = cpuPer("SET of new keys, pipelined", 16, func(int) request { return newKey() })

// costWithoutLimit measures setNewKeys without eviction, and then restores the full cache.
func costWithoutLimit(ctx context.Context, t *target, megabytes int) (float64, error) {
	if t.system.name == valkeyReplicas {
		return math.NaN(), nil // its replication buffers would then exceed the limit
	}
	if err := limitMemory(ctx, t, 0); err != nil {
		return 0, err
	}
	cpu, err := setNewKeys.measure(ctx, t, megabytes)
	return cpu, errors.Join(err, t.client.FlushAll(ctx).Err(), limitMemory(ctx, t, megabytes))
}

func evictionRatio(ctx context.Context, t *target, megabytes int) (float64, error) {
	with, err1 := setNewKeys.measure(ctx, t, megabytes)
	without, err2 := costWithoutLimit(ctx, t, megabytes)
	return with / without, errors.Join(err1, err2)
}

func peakData(ctx context.Context, t *target, megabytes int) (float64, error) {
	if t.system.name == valkeyReplicas {
		return math.NaN(), nil // its limit counts more than the data
	}
	write := func() error {
		_, err := t.load(ctx, targetClients, 16, newKey)
		return err
	}
	peak, err := t.watch(ctx, write, func(client *redis.Client) (float64, error) {
		return infoNumber(ctx, client, "used_memory_dataset")
	})
	return peak / float64(megabytes<<20), err
}

// memoryPerKey writes keys of 16 bytes with values of 32, and returns the growth of the first node.
func memoryPerKey(ctx context.Context, t *target, keys int) (float64, error) {
	before, err1 := infoNumber(ctx, t.client, "used_memory_rss")
	err2 := t.fill(ctx, keys, 800, func(i int) request { return request{"SET", fmt.Sprintf("%016d", i), stockValue} })
	_, err3 := t.settle(ctx)
	after, err4 := infoNumber(ctx, t.client, "used_memory_rss")
	return (after - before) / float64(keys), errors.Join(err1, err2, err3, err4)
}

func fillString(ctx context.Context, t *target, size int) error {
	return t.client.Set(ctx, "s", strings.Repeat("s", size), 0).Err()
}

func setBit(size int) request { return request{"SETBIT", "s", rand.IntN(8 * size), rand.IntN(2)} }

func fillHyperLogLog(ctx context.Context, t *target, size int) error {
	return t.fill(ctx, size, 1000, func(i int) request { return request{"PFADD", "h", i} })
}

// coldFields is the number of fields that take about 64 MB.
const coldFields = 1_000_000

func fillColdHashes(ctx context.Context, t *target, size int) error {
	return fillHashes(ctx, t, coldFields/size, size, "h")
}

func fillHash(ctx context.Context, t *target, size int) error {
	return fillHashes(ctx, t, 1, size, "{h}")
}

// fillHashes writes hashes whose names are the prefix and a number.
func fillHashes(ctx context.Context, t *target, hashes, size int, prefix string) error {
	const perRequest = 500
	return t.fill(ctx, hashes*size/perRequest, 1, func(i int) request {
		r := request{"HSET", fmt.Sprint(prefix, i*perRequest/size)}
		for field := range perRequest {
			r = append(r, fieldName((i*perRequest+field)%size), stockValue)
		}
		return r
	})
}

func fillTimedHash(ctx context.Context, t *target, size int) error {
	const perRequest = 500
	return t.fill(ctx, size/perRequest, 1, func(i int) request {
		r := request{"HSETEX", "h", "EX", 3600, "FIELDS", perRequest}
		for field := range perRequest {
			r = append(r, fieldName(i*perRequest+field), stockValue)
		}
		return r
	})
}

func fieldName(i int) string { return fmt.Sprintf("field:%014d", i) }

// coldField returns the key and the name of a random field.
func coldField(size int) request {
	return request{fmt.Sprint("h", rand.IntN(coldFields/size)), fieldName(rand.IntN(size))}
}

func setColdField(size int) request {
	return append(append(request{"HSET"}, coldField(size)...), stockValue)
}

// waitBesideJoin adds a third node, which copies all data.
func waitBesideJoin(ctx context.Context, t *target, _ int) (float64, error) {
	if t.system.name == valkeyReplicas {
		return math.NaN(), nil
	}
	return t.longestWait(ctx, func() error {
		if err := t.addShoal(ctx, t.bench.launcher, t.system); err != nil {
			return err
		}
		return t.awaitRing(ctx)
	})
}

// fillPending delivers all entries of a stream to ten consumers, one after the other.
func fillPending(ctx context.Context, t *target, size int) error {
	const perRead = 1000
	return errors.Join(
		t.client.XGroupCreateMkStream(ctx, "x", "g", "0").Err(),
		t.fill(ctx, size, 1000, func(int) request { return request{"XADD", "x", "*", "job", stockValue} }),
		t.fill(ctx, size/perRead, 1, func(i int) request {
			consumer := fmt.Sprint("c", 10*i*perRead/size)
			return request{"XREADGROUP", "GROUP", "g", consumer, "COUNT", perRead, "STREAMS", "x", ">"}
		}))
}
