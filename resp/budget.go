package resp

import (
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"shoal/internal/wire"
	"shoal/resp/proto"
)

const (
	// freeMemory is how many bytes a connection may hold without drawing on the budget, and the step in which it draws.
	// A typical pipeline stays below it, and so touches no shared counter.
	freeMemory = 32 << 10

	// budgetWait is how long a command waits for memory. An incomplete request waits for Options.ReadTimeout.
	budgetWait = time.Second

	// noAuthBudget is the separate budget of all unauthenticated connections, in bytes. Each may hold noAuthFreeMemory
	// without drawing on it, so AUTH always fits.
	noAuthBudget     = 16 << 20
	noAuthFreeMemory = proto.InitialBuffer

	// opOverhead is the memory of one operation without its arguments and its value, in bytes.
	opOverhead = int(unsafe.Sizeof(wire.Op{}) + unsafe.Sizeof(wire.Result{}) + unsafe.Sizeof(pending{}))

	// subscriptionOverhead is roughly the memory of a subscription without its name, in bytes.
	subscriptionOverhead = 128
)

// subscriptionMemory returns the bytes that a subscription counts for, given the length of its name.
func subscriptionMemory(length int) int { return length + subscriptionOverhead }

// budget limits the memory that connections hold together for requests, running operations, unsent replies and
// subscriptions. Memory that a connection cannot do without, such as the results of executed operations, may exceed the
// limit. Then no new work starts until some is returned.
type budget struct {
	limit *atomic.Int64 // bytes; 0 means no limit
	used  atomic.Int64  // bytes

	waiting atomic.Int32
	mu      struct {
		sync.Mutex
		freed chan struct{} // closed when memory is returned
	}
}

// try takes n bytes if they are available.
func (b *budget) try(n int64) bool {
	for limit := b.limit.Load(); ; {
		used := b.used.Load()
		if limit != 0 && used+n > limit {
			return false
		}
		if b.used.CompareAndSwap(used, used+n) {
			return true
		}
	}
}

// over reports whether the limit is exceeded.
func (b *budget) over() bool {
	limit := b.limit.Load()
	return limit != 0 && b.used.Load() > limit
}

// give returns n bytes. If n is negative it takes -n bytes, regardless of the limit.
func (b *budget) give(n int64) {
	b.used.Add(-n)
	if n > 0 && b.waiting.Load() > 0 {
		b.mu.Lock()
		if b.mu.freed != nil {
			close(b.mu.freed)
			b.mu.freed = nil
		}
		b.mu.Unlock()
	}
}

// await takes n bytes as soon as they are available. It gives up after the given time or when stop is closed.
func (b *budget) await(n int64, within time.Duration, stop <-chan struct{}) bool {
	b.waiting.Add(1)
	defer b.waiting.Add(-1)
	timer := time.NewTimer(within)
	defer timer.Stop()
	for {
		b.mu.Lock()
		if b.mu.freed == nil {
			b.mu.freed = make(chan struct{})
		}
		freed := b.mu.freed
		b.mu.Unlock()
		if b.try(n) {
			return true
		}
		if limit := b.limit.Load(); limit != 0 && n > limit {
			return false
		}
		select {
		case <-freed:
		case <-stop:
			return false
		case <-timer.C:
			return b.try(n)
		}
	}
}

// budgets are the memory budgets of a server.
type budgets struct {
	clients budget // maxmemory-clients
	noAuth  budget // of unauthenticated connections
	rows    budget // of VRESTORE requests that are too large for the first
}

func (b *budgets) used() int64 { return b.clients.used.Load() + b.noAuth.used.Load() }

// memoryAccount is the memory that one connection holds, in bytes. A caller updates the field for its purpose and then
// settles the account or reserves the shortfall. Only the connection's goroutine may use it.
type memoryAccount struct {
	budgets *budgets
	budget  *budget // the one that it draws on
	free    int     // freeMemory or noAuthFreeMemory
	drawn   int64
	row     int // drawn from the budget of rows instead, for the query

	query   int // the parser's buffers
	batch   int // operations, and the values that they have returned or are expected to
	writing int // replies passed to the socket
	queued  int // commands queued since MULTI
	watched int // watched keys and their versions

	subscribed int // channels and patterns
	prefixes   int // of CLIENT TRACKING
}

// setAuthenticated moves the account to the budget for that kind of client.
func (a *memoryAccount) setAuthenticated(ok bool) {
	to, free := &a.budgets.clients, freeMemory
	if !ok {
		to, free = &a.budgets.noAuth, noAuthFreeMemory
	}
	if a.budget != nil && a.budget != to {
		a.budget.give(a.drawn)
		to.give(-a.drawn)
	}
	a.budget, a.free = to, free
}

// shortfall returns how much more the account must draw to cover what it holds. It is negative if it has drawn too
// much.
func (a *memoryAccount) shortfall() int64 {
	n := max(0, a.query-a.row) + a.batch + a.writing + a.queued + a.watched + a.subscribed + a.prefixes
	if n > a.free {
		return int64((n+a.free-1)/a.free*a.free) - a.drawn
	}
	return -a.drawn
}

// settle draws or returns the shortfall, even beyond the budget's limit.
func (a *memoryAccount) settle() {
	if n := a.shortfall(); n != 0 {
		a.budget.give(-n)
		a.drawn += n
	}
}

// tryDraw draws n bytes if the budget has them.
func (a *memoryAccount) tryDraw(n int64) bool {
	ok := a.budget.try(n)
	if ok {
		a.drawn += n
	}
	return ok
}

// awaitDraw draws n bytes as soon as the budget has them. It gives up after timeout or when stop is closed.
func (a *memoryAccount) awaitDraw(n int64, timeout time.Duration, stop <-chan struct{}) bool {
	ok := a.budget.await(n, timeout, stop)
	if ok {
		a.drawn += n
	}
	return ok
}

// close returns everything that the account has drawn.
func (a *memoryAccount) close() {
	a.budget.give(a.drawn)
	a.drawn = 0
	a.releaseRow()
}

// releaseRow returns what the account has drawn from the budget of rows.
func (a *memoryAccount) releaseRow() {
	if a.row > 0 {
		a.budgets.rows.give(int64(a.row))
		a.row = 0
	}
}
