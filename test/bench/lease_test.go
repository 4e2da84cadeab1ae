//go:build linux

package main

import (
	"slices"
	"testing"
	"time"

	"shoal/coord"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// pulled says that each pull has brought everything.
type pulled struct{}

func (pulled) Complete(ring.Partition, ring.NodeID) int64          { return 1 << 60 }
func (pulled) DurableAt(ring.Partition, ring.NodeID) *causal.Clock { return nil }
func (pulled) Hurry(int64, ring.Partition, ring.NodeID)            {}

// BenchmarkLeases is what a command of a cluster client takes at all owners, without sockets: as BenchmarkOwners, but
// for keys of which the node that is asked is the first owner.
func BenchmarkLeases(b *testing.B) {
	const clients, pipeline, rounds = 8, 16, 64
	d := dataset{Keys: 100_000, ValueSize: 128}
	for _, x := range []struct {
		name   string
		change func(*coord.Config)
	}{
		{"R=2", func(*coord.Config) {}},
		{"R=2,leased", func(c *coord.Config) {
			c.Lease, c.LeaseFrom, c.LeaseKeys, c.Others = 1<<40, 1, 1<<20, pulled{}
		}},
		{"R=1", func(c *coord.Config) { c.R = 1 }},
	} {
		o := newOwners(b, d, x.change)
		for _, n := range o.list {
			n.machine.Uptime = o.now // whatever was promised before is over
		}
		o.load(d)
		first := o.list[0]
		for _, v := range []verb{get, set} {
			b.Run([]string{get: "read", set: "write"}[v]+"/"+x.name, func(b *testing.B) {
				batches := o.draw(d, v, clients*rounds, 4*pipeline)
				for i := range batches {
					batches[i] = slices.DeleteFunc(batches[i], func(op wire.Op) bool {
						p := int(ring.SlotOf(op.Key)) * ownerPartitions / ring.Slots
						at, _ := first.machine.View.Preferred(ring.Partition(p))
						return at != first.id
					})
					batches[i] = batches[i][:min(pipeline, len(batches[i]))]
				}
				least := time.Hour
				b.ResetTimer()
				for i := 0; b.Loop(); i++ {
					at, n, began := i%rounds*clients, 0, time.Now()
					o.run(first, batches[at:at+clients])
					for _, v := range batches[at : at+clients] {
						n += len(v)
					}
					least = min(least, time.Since(began)/time.Duration(n))
				}
				b.ReportMetric(float64(least), "undisturbed-ns/op")
			})
		}
	}
}
