package resp

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

// errorCounts counts error replies by their prefix, such as ERR, NOREPLICAS or WRONGTYPE.
type errorCounts struct {
	mu     sync.Mutex
	byKind map[string]int64
}

// errorKinds limits the number of prefixes, because scripts can choose their own. Further ones count as ERR.
const errorKinds = 128

func (e *errorCounts) add(text string) {
	kind, _, _ := strings.Cut(text, " ")
	if !hasPrefix(text) {
		kind = "ERR"
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.byKind == nil {
		e.byKind = map[string]int64{}
	}
	if _, known := e.byKind[kind]; !known {
		kind = strings.Clone(kind)
		if len(e.byKind) >= errorKinds {
			kind = "ERR"
		}
	}
	e.byKind[kind]++
}

func (e *errorCounts) all() map[string]int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return maps.Clone(e.byKind)
}

func (e *errorCounts) reset() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.byKind = nil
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
