package resp

import (
	"encoding/binary"
	"sync"
	"time"

	"shoal/internal/binread"
	"shoal/internal/pubsub"
	"shoal/ring"
)

// Behind one address, a client's two connections may reach different nodes, so the target of CLIENT TRACKING REDIRECT
// may be elsewhere. Its invalidations then travel as direct messages between the nodes. Whenever some may have been
// lost, the target's node invalidates all keys.

// A direct message is a sequence of notices. Each is a kind and a client's ID, as varints.
const (
	noticeKeys = iota // followed by a number of stored keys, each with its length; none stands for all keys
	noticeGone        // the client does not exist on the sender's node
	noticeLost        // notices to any client were dropped; the ID is 0
)

func appendNotice(b []byte, kind uint64, client int64) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(b, kind), uint64(client))
}

func keysNotice(client int64, keys [][]byte) []byte {
	b := binary.AppendUvarint(appendNotice(nil, noticeKeys, client), uint64(len(keys)))
	for _, key := range keys {
		b = append(binary.AppendUvarint(b, uint64(len(key))), key...)
	}
	return b
}

// findRedirect returns the other node that has a client, or 0. It may block.
func (s *Server) findRedirect(id int64) ring.NodeID {
	m, nodes := s.opts.Backend.Ring(), s.opts.Nodes
	if nodes == nil || m == nil || m.Level() < ring.Level4 || !s.hidesCluster() || id <= 0 {
		return 0
	}
	for _, r := range nodes.AskClients(nodes.Reachable(), ClientRequest{Redirect: id}) {
		if r.Count > 0 {
			return r.Node.ID
		}
	}
	return 0
}

// acceptRedirect lets a client get invalidations from other nodes, and reports whether it exists.
func (x *trackingTable) acceptRedirect(id int64) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	c := x.registry.find(id)
	if c == nil {
		return false
	}
	if x.targets == nil {
		x.targets = map[int64]*Conn{}
	}
	x.targets[id] = c
	return true
}

// forgetTarget must follow a client's removal from the registry.
func (x *trackingTable) forgetTarget(id int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.targets, id)
}

// DeliverDirect handles a direct message from another node. It never waits for a client.
func (s *Server) DeliverDirect(d pubsub.Direct) { s.tracking.receive(d) }

func (x *trackingTable) receive(d pubsub.Direct) {
	x.mu.Lock()
	defer x.mu.Unlock()
	lost, r := d.Gap, binread.New(d.Body)
	for r.More() {
		switch kind, id := r.Uvarint(), int64(r.Uvarint()); kind {
		case noticeKeys:
			var keys [][]byte
			for range r.Count(1) {
				keys = append(keys, r.Bytes())
			}
			if to := x.targets[id]; to == nil {
				x.notices.add(d.Peer, appendNotice(nil, noticeGone, id))
			} else if !r.Failed() {
				x.push(to, true, keys)
			}
		case noticeGone:
			x.breakRedirects(id)
		case noticeLost:
			lost = true
		default:
			r.Fail()
		}
	}
	if lost || r.Failed() {
		for _, to := range x.targets {
			x.push(to, true, nil)
		}
	}
}

// breakRedirects tells the clients that redirect to another node's client that it has gone. The lock is held.
func (x *trackingTable) breakRedirects(target int64) {
	for _, c := range x.clients {
		if t := c.tracker.Load(); t.redirect == target && !t.redirectBroken.Load() {
			x.breakRedirect(c, t)
		}
	}
}

const (
	maxNoticeBytes = 4 << 20 // that wait for one node
	noticeRetry    = 100 * time.Millisecond
)

// noticeQueue holds the notices for other nodes. A goroutine passes them to the Relay, because they arise while the
// backend holds the lock that the Relay needs.
type noticeQueue struct {
	relay Relay
	stop  <-chan struct{}

	mu      sync.Mutex
	waiting map[ring.NodeID][]byte
	sending bool // the goroutine runs
}

func (q *noticeQueue) add(to ring.NodeID, notice []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting == nil {
		q.waiting = map[ring.NodeID][]byte{}
	}
	if q.waiting[to] = append(q.waiting[to], notice...); len(q.waiting[to]) > maxNoticeBytes {
		q.waiting[to] = appendNotice(nil, noticeLost, 0)
	}
	if !q.sending {
		q.sending = true
		go q.send()
	}
}

func (q *noticeQueue) send() {
	for batch := q.take(); batch != nil; batch = q.take() {
		dropped := false
		for to, notices := range batch {
			if !q.relay.SendDirect(to, notices) {
				q.add(to, appendNotice(nil, noticeLost, 0))
				dropped = true
			}
		}
		if !dropped {
			continue
		}
		select {
		case <-q.stop:
			return
		case <-time.After(noticeRetry):
		}
	}
}

// take empties the queue. If it returns nil, the goroutine must end.
func (q *noticeQueue) take() (batch map[ring.NodeID][]byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	batch, q.waiting = q.waiting, nil
	q.sending = batch != nil
	return batch
}
