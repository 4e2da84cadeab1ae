//go:build unix

package apps

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/refusal"
)

// op is the purpose of a call.
type op string

const (
	opAdd      op = "add"
	opClaim    op = "claim"   // a successful one delivers its job; one that finds the queue empty is not recorded
	opFinish   op = "finish"  // recorded only if it fails
	opAbandon  op = "abandon" // a worker has popped the job, but failed before it could run it
	opIncr     op = "incr"
	opGet      op = "get" // reads the counter
	opTransfer op = "transfer"
	opAudit    op = "audit" // reads all accounts
	opOther    op = "other"
)

// noJob is the job of a call that has none, or that delivered one without its payload. Jobs are numbered from 1.
const noJob = 0

// call is one attempt of a client.
type call struct {
	op       op
	node     int    // index of the node that the client is connected to
	library  string // of the client, if a driver or the shared counter runs it
	from, to time.Time
	job      int
	number   string // that the server gave to the job, if any
	value    int64  // of the counter
	balances []int  // that an audit has read
	err      error
}

func (c call) uncertain() bool { return c.err != nil && !refusal.Is(c.err) }

// errorPrefix returns the first word of an error reply, or says that there was none.
func errorPrefix(err error) string {
	if reply, ok := errors.AsType[redis.Error](err); ok {
		prefix, _, _ := strings.Cut(reply.Error(), " ")
		return prefix
	}
	return "no reply"
}

// history collects the calls of one application.
type history struct {
	mu    sync.Mutex
	calls []call
}

// record adds a call, which has ended just now unless it says otherwise. It ignores calls that were never sent.
func (h *history) record(c call) {
	if refusal.Unsent(c.err) {
		return
	}
	if c.to.IsZero() {
		c.to = time.Now()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.calls = append(h.calls, c)
}

// sorted returns the calls in the order in which they ended.
func (h *history) sorted() []call {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.SortedStableFunc(slices.Values(h.calls), func(a, b call) int { return a.to.Compare(b.to) })
}
