package sim

import "testing"

// Node 0 sends items that the others do not know. They report and count those, and process the rest of each frame.
func TestUnknownItemsAreCounted(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.later = true })
	for range 5 {
		h.do(0, opSet)
		h.do(1, opGet)
	}
	h.holds()
	if here, there := h.nodes[0].Unsupported, h.nodes[1].Unsupported; here != 0 || there < 5 {
		t.Errorf("node 0 has met %d items that it does not know, and node 1 %d", here, there)
	}
}
