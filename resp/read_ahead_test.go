package resp

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestReadingAheadIsBounded(t *testing.T) {
	for _, x := range []struct{ clientMemory, one, all int64 }{
		{1 << 20, 16 << 20, 64 << 20},
		{160 << 20, 40 << 20, 80 << 20},
		{0, 20 << 20, 5 * 20 << 20}, // each up to client-query-buffer-limit
	} {
		settings := NewSettings()
		settings.ClientMemory.Store(x.clientMemory)
		settings.QueryBuffer.Store(20 << 20)
		var pool aheadPool
		for i := range 5 {
			q := readAhead{pool: &pool}
			for q.fill(aheadLimitsOf(settings), func(b []byte) (int, error) { return len(b), nil }) == nil {
			}
			if q.empty() || q.held > x.one+aheadChunk || i == 0 && q.held < x.one {
				t.Errorf("maxmemory-clients %d: socket %d holds %d bytes", x.clientMemory, i, q.held)
			}
		}
		if n := pool.bytes.Load(); n < x.all || n > x.all+5*aheadChunk {
			t.Errorf("maxmemory-clients %d: all sockets hold %d bytes", x.clientMemory, n)
		}
	}
}

// Each client sends one chunk in turn, and reads its replies only when it has sent its whole pipeline.
func TestPipelinesThatTogetherExceedThePoolAllFinish(t *testing.T) {
	limits := aheadLimits{one: 1 << 20, all: 2 << 20, mayBorrow: true}
	const clients, size = 20, 900 << 10
	type pipeline struct {
		queue  readAhead
		unsent int
	}
	var pool aheadPool
	var running []*pipeline
	for range clients {
		running = append(running, &pipeline{queue: readAhead{pool: &pool}, unsent: size})
	}
	space := make([]byte, aheadChunk)
	for len(running) > 0 {
		moved := 0
		for _, p := range running {
			if p.unsent == 0 {
				moved += p.queue.take(space)
				continue
			}
			_ = p.queue.fill(limits, func(b []byte) (int, error) {
				n := min(len(b), p.unsent)
				p.unsent -= n
				moved += n
				return n, nil
			})
			if held := pool.bytes.Load(); held > limits.all+limits.one+aheadChunk {
				t.Fatalf("all sockets hold %d bytes", held)
			}
		}
		if moved == 0 {
			t.Fatalf("%d pipelines wait for each other", len(running))
		}
		running = slices.DeleteFunc(running, func(p *pipeline) bool { return p.unsent == 0 && p.queue.empty() })
	}
}

func TestABorrowerGivesWayOnceItsLoanIsRepaid(t *testing.T) {
	limits := aheadLimits{one: 1 << 20, all: 1 << 20, mayBorrow: true}
	fillUp := func(q *readAhead) {
		for q.fill(limits, func(b []byte) (int, error) { return len(b), nil }) == nil {
		}
	}
	for name, repay := range map[string]func(first, borrower *readAhead){
		"by itself": func(_, borrower *readAhead) { borrower.discard() },
		"by another socket": func(first, borrower *readAhead) {
			first.discard()
			for borrower.held >= limits.all-aheadChunk {
				borrower.take(make([]byte, aheadChunk))
			}
		},
	} {
		var pool aheadPool
		first, borrower, next := readAhead{pool: &pool}, readAhead{pool: &pool}, readAhead{pool: &pool}
		fillUp(&first)
		fillUp(&borrower)
		fillUp(&next)
		if borrower.held < limits.one || next.held > firstAheadChunk {
			t.Fatalf("the borrower holds %d bytes, and the next socket %d", borrower.held, next.held)
		}
		repay(&first, &borrower)
		fillUp(&next)
		if next.held < limits.one {
			t.Errorf("repaid %s: the next socket holds only %d bytes", name, next.held)
		}
	}
}

func TestBytesThatWereReadAheadKeepTheirOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	sent := make([]byte, 4<<20)
	for i := range sent {
		sent[i] = byte(random.Uint32())
	}
	q := readAhead{pool: new(aheadPool)}
	var received []byte
	for unread := sent; len(unread) > 0 || !q.empty(); {
		size := random.IntN(1 << random.IntN(18))
		if !q.empty() && random.IntN(3) == 0 {
			space := make([]byte, size)
			received = append(received, space[:q.take(space)]...)
			continue
		}
		_ = q.fill(aheadLimits{one: 1 << 20}, func(b []byte) (int, error) {
			n := copy(b[:min(size, len(b))], unread)
			unread = unread[n:]
			return n, nil
		})
	}
	if !bytes.Equal(received, sent) || q.pool.bytes.Load() != 0 {
		t.Errorf("%d of %d bytes arrived, or they differ; %d still count",
			len(received), len(sent), q.pool.bytes.Load())
	}
}

type anonymousClient struct{ socketClient }

func (anonymousClient) Authenticated() bool { return false }

// Such a client could otherwise hold megabytes by not reading its errors.
func TestAWriteToAnUnauthenticatedClientDoesNotReadAhead(t *testing.T) {
	s := socket{client: anonymousClient{}}
	if s.readsAheadOfWrite() {
		t.Error("the socket reads ahead")
	}
}
