package storage

import (
	"testing"
	"time"

	. "shoal/test/cluster"
)

func TestMaxmemoryHoldsUnderPipelinedWrites(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(AsCache)
		all := []*Machine{n1, n2, n3}
		w.Flood("spread", CacheLimit, all, all...)
		w.Flood("at one node", CacheLimit, all[:1], all...)
		w.Full(CacheLimit, all...)
		w.Flood("{one slot}", CacheLimit, all, all...)
		w.Full(CacheLimit, all...)
		w.Eventually(30*time.Second, "the tombstones are collected", func() string {
			for _, m := range all {
				if n := InfoField(t, m.Client(), "everything", "tombstones"); n != "0" {
					return m.Name + " has " + n
				}
			}
			return ""
		})

		n3.Kill()
		time.Sleep(3 * time.Second)
		w.Flood("one node down", CacheLimit, all[:2], all[:2]...)
		w.Full(CacheLimit, all[:2]...)
		n3.Up()
		w.Full(CacheLimit, all...)
	})
}

// All coordinators evict for the node with the lowest limit, so that no partition is emptied.
func TestLowestMaxmemoryAppliesToAllPartitions(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(AsCache)
		all := []*Machine{n1, n2, n3}
		w.Flood("before", CacheLimit, all, all...)
		Do(t, n3.Client(), "CONFIG", "SET", "maxmemory", CacheLimit/2)
		w.Full(CacheLimit/2, all...)
		w.Flood("at n3", CacheLimit/2, all[2:], n3)
		const unreported = 30_000 // n1 and n2 are a quorum, and write on until n3 reports that it is overfull
		w.Flood("at n1", CacheLimit/2+unreported, all[:1], all...)
		w.Full(CacheLimit/2, all...)
		sum := n1.Status().Evicted + n2.Status().Evicted + n3.Status().Evicted
		for _, m := range all {
			if n := m.Status().Evicted; n < sum/5 {
				t.Errorf("%s evicted %d keys of %d", m.Name, n, sum)
			}
		}
	})
}
