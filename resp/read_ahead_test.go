package resp

import (
	"bytes"
	"math/rand/v2"
	"sync/atomic"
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
		var all atomic.Int64
		for i := range 5 {
			q := readAhead{all: &all}
			for q.fill(aheadLimitsOf(settings), func(b []byte) (int, error) { return len(b), nil }) == nil {
			}
			if q.empty() || q.held > x.one+aheadChunk || i == 0 && q.held < x.one {
				t.Errorf("maxmemory-clients %d: socket %d holds %d bytes", x.clientMemory, i, q.held)
			}
		}
		if n := all.Load(); n < x.all || n > x.all+5*aheadChunk {
			t.Errorf("maxmemory-clients %d: all sockets hold %d bytes", x.clientMemory, n)
		}
	}
}

func TestBytesThatWereReadAheadKeepTheirOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	sent := make([]byte, 4<<20)
	for i := range sent {
		sent[i] = byte(random.Uint32())
	}
	q := readAhead{all: new(atomic.Int64)}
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
	if !bytes.Equal(received, sent) || q.all.Load() != 0 {
		t.Errorf("%d of %d bytes arrived, or they differ; %d still count", len(received), len(sent), q.all.Load())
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
