package sim

import (
	"fmt"
	"testing"

	"shoal/ring"
)

// The delay shifts the moment at which a node on the way of a pop loses its replica position.
func TestHomeCommandsKeepTheirOrderWhileAnOwnerLeaves(t *testing.T) {
	for owner := range 6 {
		for delay := int64(0); delay < 200; delay += 10 {
			if fault := popsBesideLeave(t, owner, delay); fault != "" {
				t.Errorf("owner %d, after %d ms: %s", owner, delay, fault)
				break
			}
		}
	}
}

// popsBesideLeave pushes and pops until an owner's position has moved. It describes a wrong answer.
func popsBesideLeave(t *testing.T, owner int, delay int64) (fault string) {
	h, _, away := twoSites(t, ring.ByCommand, compared, func(c *Config) {
		c.members, c.start, c.waits, c.noElection = 8, 8, true, false
	})
	client, reader, leaver := away[0], away[1], h.owner(owner)
	if reader == leaver {
		reader = away[2]
	}
	h.finish(client, h.command("rpush", "first"))
	h.leaving(client, leaver)
	h.advance(h.now + delay)
	for round, sinceMove := 0, 0; sinceMove < 2; round++ {
		if h.newest().Position(0, h.nodes[leaver].id) < 0 {
			sinceMove++
		} else if round > 300 {
			t.Fatal("the position does not move")
		}
		job := fmt.Sprint("job", round)
		h.finish(client, h.command("rpush", job))
		pop := h.command("rpop")
		h.start(client, pop)
		h.awaitAtSlowNode(pop)
		length := h.finish(reader, h.command("llen")).result.Int
		if string(pop.result.Value) != job || length != 1 {
			return fmt.Sprintf("RPOP returned %+v for %q, and LLEN then %d", pop.result, job, length)
		}
	}
	return ""
}
