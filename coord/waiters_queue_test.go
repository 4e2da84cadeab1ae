package coord

import (
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
)

// readers is a queue of clients that wait for one stream.
type readers struct {
	t   *testing.T
	l   waitQueue
	now int64
	row causal.Row
	seq uint64
}

func (r *readers) write(command string) {
	words := strings.Fields(command)
	c := types.Call{Code: types.Named(words[0]), Key: []byte("s"), Rules: &types.Rules{}}
	for _, w := range words[1:] {
		c.Args = append(c.Args, []byte(w))
	}
	c.Snapshot = types.Snapshot{Row: r.row, Now: r.now, Last: causal.Dot{Actor: 1, Seq: r.seq}}
	c.Run()
	if len(c.Dots) == 0 {
		r.t.Fatalf("%s: %+v", command, c.Reply)
	}
	r.row, r.seq = c.After, r.seq+uint64(len(c.Dots))
}

// waits queues a client, or queues it again after it has found nothing.
func (r *readers) waits(id uint64, rivals string) {
	r.l.join(queued{since: int64(id), id: id, kind: causal.KindStream, rivals: rivals})
}

func (r *readers) leaves(id uint64) { r.l.leave(func(q queued) bool { return q.id == id }) }

func (r *readers) called(want ...uint64) {
	r.t.Helper()
	var got []uint64
	turns, _ := r.l.serve(r.now, r.row)
	for _, q := range turns {
		got = append(got, q.id)
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("%v are called instead of %v", got, want)
	}
}

// All readers of a stream get a turn when it changes, and no other until it changes again.
func TestReadersOfAStream(t *testing.T) {
	r := &readers{t: t, now: 1000}
	r.write("xadd 1-1 f v")
	r.waits(1, "")
	r.waits(2, "")
	r.called(1, 2) // an entry may have arrived while they were registering
	r.waits(1, "")
	r.waits(2, "")
	r.called()
	r.write("xadd 1-2 f v")
	r.called(1, 2)
	r.leaves(1)
	r.write("xadd 1-3 f v")
	r.waits(2, "") // it has looked before that
	r.called(2)
}

// A group's consumers get turns one at a time: the next if the previous one got an entry, none if it found nothing.
func TestConsumersOfAGroup(t *testing.T) {
	r := &readers{t: t, now: 1000}
	r.write("xgroup|create g $ mkstream")
	for id := range uint64(3) {
		r.waits(id+1, "g")
	}
	r.waits(9, "h")
	r.called(1, 9)
	r.waits(1, "g")
	r.waits(9, "h")
	r.called()
	r.write("xadd 1-1 f v")
	r.called(1, 9)
	r.called()
	r.leaves(1)
	r.called(2)
	r.waits(2, "g") // nothing was left
	r.called()
	r.write("xgroup|createconsumer g x") // as reading does, too
	r.called()
}

// A client that does not use its turn delays the others only briefly. All are woken when the group or the key is
// deleted.
func TestConsumersOfAGroupThatEnds(t *testing.T) {
	r := &readers{t: t, now: 1000}
	r.write("xgroup|create g $ mkstream")
	r.waits(1, "g")
	r.waits(2, "g")
	r.called(1)
	r.now += turnTime
	r.called(2)
	r.waits(2, "g")
	r.write("xgroup|destroy g")
	r.called(2)
	r.leaves(2)
	r.waits(3, "g")
	r.row = causal.Row{}
	r.called(3)
}

// A renewal that crosses a turn is mistaken for a miss. The next renewal makes up for it.
func TestNoConsumerStaysBlockedOnAnUnreadEntry(t *testing.T) {
	r := &readers{t: t, now: 1000}
	r.write("xgroup|create g $ mkstream")
	r.waits(1, "g")
	r.waits(2, "g")
	r.write("xadd 1-1 f v")
	r.write("xadd 1-2 f v")
	r.called(1)
	r.waits(1, "g") // sent before the call came
	r.leaves(1)     // with one entry
	r.now += renewEvery
	r.waits(2, "g")
	r.called(2)
	r.waits(2, "g")
	r.called()
}
