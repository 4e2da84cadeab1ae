package sim

import "testing"

// An owner that was cut off gets a hash in full while it writes to that hash itself. No write of either side is lost.
func TestWritesBesideAPreparedMergeSurvive(t *testing.T) { writesBesideAPreparedMerge(t) }

func writesBesideAPreparedMerge(t testing.TB) {
	h := newHistory(t, func(c *Config) {
		c.strict, c.r, c.w, c.contexts, c.grown, c.heavy, c.every = false, 1, 1, false, true, 2, 100
	})
	defer func(was bool) { compactLogs = was }(compactLogs)
	compactLogs = true // so that a sync brings the row, and no deltas
	s := &split{history: h, left: h.owner(0), right: h.owner(1)}
	fields := int64(0)
	add := func(at int) { fields += s.run(at, "hset", "f%d", "v") }
	for range 8 {
		add(s.left)
		add(s.left)
		h.advance(h.now + 300)
		h.part(s.left, s.right, 1000)
		h.part(s.left, h.owner(2), 1000)
		add(s.right)
		h.advance(h.now + 300)
		for until := h.now + 1500; h.now < until; h.advance(h.now + 1) {
			if h.nodes[s.left].job != nil {
				add(s.left)
			}
		}
	}
	s.wait(2000)
	for i := range 3 {
		if got := s.run(h.owner(i), "hlen"); got != fields {
			t.Fatalf("owner %d has %d of %d fields", i, got, fields)
		}
	}
}
