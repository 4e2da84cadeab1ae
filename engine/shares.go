package engine

import (
	"sync"

	"shoal/engine/wal"
)

// shares divides the memory and the size of the log among the stores, by need. All data of one busy database is in one
// store, which must then get nearly everything. Each store reports its demand and takes its shares in Maintain.
type shares struct {
	mu      sync.Mutex // guards the claims and figures; never held across I/O
	memory  budget
	log     budget    // of full segments
	figures []figures // by store
}

// figures are what the other stores need to know of a store.
type figures struct {
	rows       int64
	logKept    int64 // see Stats.LogKeptBytes
	partitions int   // the highest, plus 1
}

// leastMemoryShare is the fraction of an equal share of memory that a store always keeps.
const leastMemoryShare = 16

func newShares(memory int64, logs []*wal.Log) *shares {
	n := int64(len(logs))
	return &shares{
		memory:  newBudget(memory, memory/n/leastMemoryShare, len(logs)),
		log:     newBudget(n*logs[0].Limit(), logs[0].LeastLimit(), len(logs)),
		figures: make([]figures, n),
	}
}

// budget divides a number of bytes. The shares never add up to more.
type budget struct {
	total, least int64
	claims       []claim // by store
}

type claim struct{ used, wanted, share int64 }

func newBudget(total, least int64, stores int) budget {
	b := budget{total, least, make([]claim, stores)}
	for i := range b.claims {
		b.claims[i].share = least
	}
	return b
}

func (b *budget) report(store int, used, wanted int64) {
	b.claims[store].used, b.claims[store].wanted = used, wanted
}

// take renews a store's share. If all demands fit, the rest is divided equally; otherwise all are cut in proportion. A
// share grows only by what the other stores have given up and no longer use.
func (b *budget) take(store int) int64 {
	n := int64(len(b.claims))
	room, free, wanted := b.total-n*b.least, b.total, int64(0)
	for i, c := range b.claims {
		wanted += c.wanted
		if i != store {
			free -= max(c.share, c.used)
		}
	}
	c := &b.claims[store]
	due := c.wanted + (room-wanted)/n
	if wanted > room {
		due = int64(float64(room) * float64(c.wanted) / float64(wanted))
	}
	c.share = max(b.least, min(b.least+due, free))
	return c.share
}

// demand estimates what a store needs from what it has lately taken in. Only the store's caller uses it.
type demand struct {
	at       int64 // of the last report, unix ms
	admitted int64 // bytes that had entered memory and not been replaced, at that time
	intake   int64 // their recent growth
	appended int64 // bytes that the log had got, at that time
	log      int64 // bytes of log that the store wants
}

const (
	shareEvery = 100 // ms

	// A store wants the memory that it has, and what it has taken in during about intakeReports reports. An idle store
	// therefore gives way to a busy one, but only as fast as that one fills the room.
	intakeReports = 8
	// It wants logPerByte bytes of log for each that it has written during about logReports reports.
	logReports = 32
	logPerByte = 32
)

// tendShares keeps the store in step with the others of its directory.
func (s *Store) tendShares() {
	s.disk.noteFull(s.id, s.refuses() != nil)
	if s.id == soleStore {
		return
	}
	if now := s.opt.Now(); now >= s.demand.at && now < s.demand.at+shareEvery {
		return
	}
	s.reportDemand()
	s.takeShares()
	if s.tick.Len() == 0 { // an idle store ends no ticks, but only a checkpoint frees its log and its dirty rows
		s.turn()
		s.beginCheckpoint()
	}
}

// reportFirstDemand asks for what Open has loaded, and for a log that needs no checkpoint yet.
func (s *Store) reportFirstDemand() {
	s.demand = demand{admitted: s.admitted(), log: 2 * s.wal.Sealed()}
	s.reportDemand()
}

func (s *Store) admitted() int64 { return s.rows.Used() + s.rows.EvictedBytes() }

func (s *Store) reportDemand() {
	d, x := &s.demand, s.shares
	admitted, appended := s.admitted(), s.wal.Appended()
	d.intake = max(0, d.intake-d.intake/intakeReports+admitted-d.admitted)
	d.log = min(x.log.total, d.log-d.log/logReports+(appended-d.appended)*logPerByte)
	d.at, d.admitted, d.appended = s.opt.Now(), admitted, appended
	memory, log := s.rows.Used(), s.wal.Sealed()
	x.mu.Lock()
	defer x.mu.Unlock()
	x.memory.report(s.id.index, memory, memory+d.intake)
	x.log.report(s.id.index, log, d.log)
	x.figures[s.id.index] = figures{s.stats.rows.Load(), s.stats.logKeptBytes(), len(s.replicas)}
}

func (s *Store) takeShares() {
	if s.id == soleStore {
		return
	}
	memory, log, others := s.shares.take(s.id.index)
	s.rows.SetBudget(memory)
	s.wal.SetLimit(log)
	s.others = others
}

// take renews the shares of a store, and sums up the figures of the others.
func (x *shares) take(store int) (memory, log int64, others figures) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for i, f := range x.figures {
		if i != store {
			others = figures{others.rows + f.rows, others.logKept + f.logKept, max(others.partitions, f.partitions)}
		}
	}
	return x.memory.take(store), x.log.take(store), others
}
