package tcp

import (
	"encoding/binary"
	"io"
	"testing"
	"testing/synctest"

	"shoal/test/bubble"
	"shoal/test/simnet"
)

// A node of a later version speaks more versions than this one, and its greeting says more. The proofs cover that, too.
func TestANodeOfALaterVersionIsAPeer(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		network := simnet.New()
		b := simNode(t, network, 2)
		b.SetPeers([]Peer{{ID: 1, Addr: "10.0.0.1:7000"}})
		c := raw(t, network, b)
		mine := append(hello{
			Identity: Identity{Node: 1, Incarnation: 7, Cluster: testCluster, Oldest: 1, Version: 9},
		}.encode(), "a site"...)
		binary.BigEndian.PutUint16(mine[4:], uint16(len(mine)-helloHead))
		_, _ = c.Write(append([]byte{preamblePeer}, mine...))
		_, theirs, err := readHello(c)
		if err != nil {
			t.Fatal(err)
		}
		key := New(b.config()).keys[0]
		p := proof(key, roleDialler, preamblePeer, mine, theirs, nil)
		_, _ = c.Write(p[:])
		var verdict [1 + proofSize]byte
		if _, err := io.ReadFull(c, verdict[:]); err != nil || verdict[0] != verdictOK {
			t.Fatalf("verdict %d, %v", verdict[0], err)
		}
		synctest.Wait()
		want(t, "events", b.history(), []string{"up 1/7"})
		_ = c.Close()
		b.Close()
	})
}
