package strong

import (
	"testing"
	"time"

	. "shoal/test/cluster"
)

// returnSlowly stops a replica of a strong database, writes values meanwhile, and starts it again behind a slow link.
// It returns that node once it is ready, and the bytes that the others have sent to it since its start.
func returnSlowly(t *testing.T, w *World, values, size int, stop func(*Machine)) (m *Machine, sent int64) {
	n1, n2, n3 := w.Three()
	w.MakeStrong(1, n1, n2, n3)
	all := w.OwnersOf(1, n1)
	m = all[2]
	stop(m)
	c := all[0].Client(Database(1))
	for i := range values {
		Do(t, c, "SET", NumberedKey(i), RandomValue(size))
	}
	w.Net.SetBandwidth(func(_, to string) int {
		if to == m.IP {
			return 1 << 20
		}
		return 0
	})
	written := func() int64 { return w.Net.Written(all[0].IP, m.IP) + w.Net.Written(all[1].IP, m.IP) }
	before := written()
	if err := m.Start(); err != nil {
		t.Fatal(err)
	}
	m.AwaitReadyz(time.Minute)
	return m, written() - before
}

func TestASnapshotCrossesASlowLinkOnce(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const values, size = 40, 400 << 10
		if _, sent := returnSlowly(t, w, values, size, (*Machine).Wipe); sent > values*size*3/2 {
			t.Errorf("%d bytes have crossed for %d", sent, values*size)
		}
	})
}

func TestAFollowerIsReadyOnlyWhenItHasCaughtUp(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const values = 400
		m, _ := returnSlowly(t, w, values, 20<<10, (*Machine).Kill)
		if keys := m.Status().OwnKeys; keys != values {
			t.Errorf("it is ready with %d of %d keys", keys, values)
		}
	})
}
