package verify

import (
	"context"
	"math/rand/v2"
	"os"
	"time"

	"shoal/internal/sleep"
	"shoal/internal/tool/harness"
)

const (
	calmTime     = 2 * time.Second // before each fault
	replacedTime = time.Second     // from the loss of a node to the start of its replacement
)

type faultKind int

const (
	faultPartition faultKind = iota // a pair of nodes is cut off from the others, with their clients
	faultKill                       // a node gets SIGKILL, and restarts
	faultDiskLoss                   // a node is cut off, gets SIGKILL, and restarts with an empty data directory
	faultKinds
)

// faultCounts is how many faults of each kind took effect.
type faultCounts [faultKinds]int

// fault is one step of a run. Faults do not overlap, because the guarantees cover the loss of only one disk at a time.
type fault struct {
	kind   faultKind
	node   int
	length time.Duration
}

// nthFault chooses a fault. The kinds take turns, so that a short run has all of them.
func nthFault(seed uint64, n int) fault {
	random := rand.New(rand.NewPCG(seed, uint64(n)))
	turns := []fault{
		{kind: faultPartition, length: 6 * time.Second}, {kind: faultKill, length: 2 * time.Second},
		{kind: faultDiskLoss, length: 3 * time.Second}, {kind: faultPartition, length: 6 * time.Second},
	}
	f := turns[n%len(turns)]
	f.node = random.IntN(nodeCount)
	f.length += time.Duration(random.Int64N(int64(time.Second)))
	return f
}

// injectFaults injects one fault after another until the run's duration is over. The clusters recover after each.
func (r *run) injectFaults(ctx context.Context) (counts faultCounts, err error) {
	end := time.Now().Add(r.Duration)
	for n := 0; ; n++ {
		f := nthFault(r.Seed, n)
		if time.Until(end) < calmTime+f.length || !sleep.For(ctx, calmTime) {
			sleep.For(ctx, time.Until(end))
			return counts, ctx.Err()
		}
		if r.Standalone {
			f.node = r.shoal.leader
		}
		tookEffect := true
		switch f.kind {
		case faultPartition:
			tookEffect, err = r.partition(ctx, f)
		case faultKill:
			err = r.kill(ctx, f)
		case faultDiskLoss:
			err = r.loseDisk(ctx, f)
		}
		if err == nil {
			err = r.shoal.recover(ctx)
		}
		if err != nil {
			return counts, err
		}
		if tookEffect {
			counts[f.kind]++
		}
	}
}

// partition cuts off a pair of nodes in both clusters at once, and reports whether shoal noticed.
func (r *run) partition(ctx context.Context, f fault) (noticed bool, err error) {
	pair := nodeSet(0b11 << (f.node / 2 * 2))
	r.say("network partition: %v are cut off for %.0f s, with their clients", pair, f.length.Seconds())
	r.shoal.partition(pair)
	if r.redis != nil {
		r.redis.partition(pair)
	}
	sleep.For(ctx, f.length)
	noticed = r.shoal.missesNodes(ctx, f.node)
	r.shoal.heal()
	if r.redis != nil {
		r.redis.heal()
		err = r.redis.recover(ctx)
	}
	return noticed, err
}

func (r *run) kill(ctx context.Context, f fault) error {
	r.say("kill -9: shoal %s is down for %.0f s", nodeName(f.node), f.length.Seconds())
	r.shoal.kill(f.node)
	sleep.For(ctx, f.length)
	return r.shoal.start(f.node)
}

// loseDisk isolates the node first, so that whatever it acknowledges alone is lost with it.
func (r *run) loseDisk(ctx context.Context, f fault) error {
	r.say("disk loss: shoal %s is cut off for %.0f s, killed, and restarted empty",
		nodeName(f.node), f.length.Seconds())
	r.shoal.partition(1 << f.node)
	sleep.For(ctx, f.length)
	r.shoal.kill(f.node)
	r.shoal.acrossPartition((*harness.Network).Reject) // the proxy must not deliver what the node had sent
	err := os.RemoveAll(r.shoal.dataDir(f.node))
	sleep.For(ctx, replacedTime)
	r.shoal.acrossPartition((*harness.Network).Admit)
	r.shoal.heal()
	if err != nil {
		return err
	}
	return r.shoal.start(f.node)
}
