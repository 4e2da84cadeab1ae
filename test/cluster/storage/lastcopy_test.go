package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// hashMark is the value of one field in a hash of fillHashes.
func hashMark(i int) string { return Opaque(-1 - i) }

func hashKey(i int) string { return fmt.Sprint("{b}h", i) }

// fillHashes writes paged hashes, each with a field that no other key has.
func fillHashes(t *testing.T, m *Machine, hashes int) {
	for i := range hashes {
		AddElements(t, m, "HSET", hashKey(i), HashField)
		Do(t, m.Client(), "HSET", hashKey(i), "marked", hashMark(i))
	}
}

// wantGivenUp checks that the first two of three hashes of fillHashes were reported and can be written again, and that
// the third is intact.
func wantGivenUp(w *World, m *Machine) {
	w.T.Helper()
	for i := range 2 {
		w.Eventually(2*time.Minute, "the loss of "+hashKey(i)+" is logged", func() string {
			for line := range strings.Lines(w.Logs.String()) {
				if strings.Contains(line, "DATA LOSS") && strings.Contains(line, " key="+hashKey(i)) {
					return ""
				}
			}
			return "it is not"
		})
	}
	c := m.Client()
	for i := range 2 {
		Becomes(w, c, "0", "EXISTS", hashKey(i))
		Want(w.T, c, 1, "HSET", hashKey(i), "f", "v")
	}
	got, err := c.HGetAll(Background, hashKey(2)).Result()
	if len(got) != PagedElements+1 || got["marked"] != hashMark(2) {
		w.T.Errorf("the intact hash has %d fields: %v", len(got), err)
	}
}

// G1, G6. No command has met the corrupt page of the second hash.
func TestTheOnlyOwnerGivesUpCorruptPagesOnRequest(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", LeastMemory).Up()
		fillHashes(t, n1, 3)
		w.PageOut(n1)
		n1.Stop()
		flipEverywhere(n1, hashMark(0)[8:24])
		flipEverywhere(n1, hashMark(1)[8:24])
		c := n1.Up().Client(NoRetries)
		WantError(t, c, "CLUSTERDOWN", "HGET", hashKey(0), "marked")
		awaitLog(w, time.Minute, n1, "CLUSTER REPAIR gives up the keys")
		time.Sleep(time.Minute)
		WantError(t, c, "ERR this node's copy of the key is corrupt", "DEL", hashKey(0))
		Do(t, c, "CLUSTER", "REPAIR")
		wantGivenUp(w, n1)
		Want(t, c, "OK", "SAVE")
		n1.Stop()
		Want(t, n1.Up().Client(), 4, "DBSIZE") // with the filler of PageOut
	})
}

// S2. One recovery is enough, whether or not the replicas know of their corruption when it begins.
func TestARecoveryGivesUpCorruptPages(t *testing.T) {
	for name, corrupt := range map[string][]string{
		"pages":           {hashMark(0), hashMark(1)},
		"pages and block": {hashMark(0), hashMark(1), Opaque(blockKeys - 1)},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(LeastMemory, Standalone)
				w.AwaitStrongLeader(0, 3, n1, n2, n3)
				fillBlocks(t, n1.Client())
				fillHashes(t, n1, 3)
				w.PageOut(n1, n2, n3)
				for _, m := range w.All {
					m.Stop()
				}
				for _, m := range w.All {
					for _, text := range corrupt {
						flipEverywhere(m, text[8:24])
					}
					m.Opts.Restored = true
				}
				startAll(w)
				time.Sleep(10 * time.Second)
				Want(t, n1.Client(), "OK", "STRONG", "RECOVER", "ALL", "YES")
				time.Sleep(time.Minute)
				w.AwaitStrongLeader(0, 3, n1, n2, n3)
				wantGivenUp(w, n2)
				if keys, err := n3.Client().Keys(Background, "{b}*").Result(); len(keys) < blockKeys-100 {
					t.Errorf("%d keys are left: %v", len(keys), err)
				}
			})
		})
	}
}
