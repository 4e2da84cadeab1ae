package resp

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// errorCounts counts error replies by their prefix, such as ERR, NOREPLICAS or WRONGTYPE. All threads count, so only a
// new prefix takes the lock.
type errorCounts struct {
	byKind atomic.Pointer[errorCounters]
	adding sync.Mutex
}

// errorCounters is replaced, and never modified.
type errorCounters map[string]*atomic.Int64

// errorKinds limits the number of prefixes, because scripts can choose their own. Further ones count as ERR.
const errorKinds = 128

func (e *errorCounts) add(text string) {
	kind, _, _ := strings.Cut(text, " ")
	counters := e.counters()
	if !hasPrefix(text) || counters[kind] == nil && len(counters) >= errorKinds {
		kind = "ERR"
	}
	counter := counters[kind]
	if counter == nil {
		counter = e.addKind(kind)
	}
	counter.Add(1)
}

func (e *errorCounts) counters() errorCounters {
	if counters := e.byKind.Load(); counters != nil {
		return *counters
	}
	return nil
}

func (e *errorCounts) addKind(kind string) *atomic.Int64 {
	e.adding.Lock()
	defer e.adding.Unlock()
	counters := errorCounters{strings.Clone(kind): new(atomic.Int64)}
	maps.Copy(counters, e.counters()) // another thread may have added the same
	e.byKind.Store(&counters)
	return counters[kind]
}

func (e *errorCounts) all() map[string]int64 {
	counts := map[string]int64{}
	for kind, counter := range e.counters() {
		counts[kind] = counter.Load()
	}
	return counts
}

func (e *errorCounts) reset() {
	e.adding.Lock()
	defer e.adding.Unlock()
	e.byKind.Store(nil)
}

// ErrorsByKind are the error replies by their first word, since the start or the last ResetStats.
func (s *Server) ErrorsByKind() map[string]int64 { return s.errorCounts.all() }

// errorFields are INFO's errorstats.
func errorFields(s *Server) (fields []InfoField) {
	all := s.errorCounts.all()
	for _, kind := range slices.Sorted(maps.Keys(all)) {
		fields = append(fields, InfoField{"errorstat_" + kind, "count=" + itoa(all[kind])})
	}
	return fields
}
