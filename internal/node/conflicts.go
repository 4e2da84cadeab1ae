package node

import (
	"sync"
	"time"

	"shoal/internal/conflict"
	"shoal/internal/process"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

const conflictLogSaveDelay = 2 * time.Second

// conflictLog is this node's part of the cluster's log of conflicts. It is safe for concurrent use.
type conflictLog struct {
	env
	meta    metaStore
	changed chan struct{} // the log is not saved
	saving  sync.Mutex    // so that no older state is written last

	mu  sync.Mutex
	log conflict.Log
}

func loadConflictLog(e env, s metaStore) *conflictLog {
	l := &conflictLog{env: e, meta: s, changed: make(chan struct{}, 1)}
	var saved []conflict.Entry
	if err := readJSON(s, metaConflictLog, &saved); err != nil {
		e.log.Warn("the conflict log is corrupt, and starts empty", "err", err)
	}
	for _, entry := range saved {
		l.log.Add(entry)
	}
	return l
}

// add logs the new conflicts of a stored key.
func (l *conflictLog) add(stored []byte, found []conflict.Conflict, wall int64) {
	db, key := ring.DatabaseOf(stored)
	l.edit(func(log *conflict.Log) {
		for _, c := range found {
			log.Add(conflict.Entry{At: wall, Node: l.self.Name, DB: db, Key: key, Conflict: c})
		}
	})
}

func (l *conflictLog) edit(change func(*conflict.Log)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.log)
	process.Wake(l.changed)
}

func (l *conflictLog) last(n int) []conflict.Entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.log.Last(n)
}

// keepSaving writes the log to the data directory shortly after each change, until the node stops.
func (l *conflictLog) keepSaving() {
	for {
		select {
		case <-l.changed:
			l.tasks.Sleep(conflictLogSaveDelay)
		case <-l.tasks.Ctx.Done():
			if len(l.changed) == 0 {
				return
			}
			<-l.changed
		}
		l.save()
	}
}

// save writes the log to the data directory, and reports whether that has succeeded.
func (l *conflictLog) save() bool {
	l.saving.Lock()
	defer l.saving.Unlock()
	err := writeJSON(l.meta, metaConflictLog, new(l.last(conflict.MaxEntries)))
	if err != nil {
		l.env.log.Warn("the conflict log cannot be saved", "err", err)
	}
	return err == nil
}

// conflictLogRequest asks a member for the end of its conflict log. Its JSON is a wire format.
type conflictLogRequest struct {
	Last  int  `json:"Last,omitempty"`
	Clear bool `json:"Clear,omitempty"`
}

// answer handles a request. If the cleared log cannot be saved, the reply names no node, so the request fails.
func (l *conflictLog) answer(q conflictLogRequest) reply {
	if q.Clear {
		l.edit(func(log *conflict.Log) { *log = conflict.Log{} })
		if !l.save() {
			return reply{}
		}
	}
	return reply{Node: l.self.ID, ConflictLog: l.last(max(q.Last, 0))}
}

// conflictSearch implements resp.Conflicts.
type conflictSearch struct {
	keys  *backend
	peers *cluster
	own   *conflictLog
}

func (s conflictSearch) List(db int, from, to ring.Cursor, count int) (resp.Page, wire.Result) {
	if db > 0 {
		return s.keys.list(from, to, count, wire.FlagConflicts|wire.FlagOfDatabase)
	}
	return s.keys.list(from, to, count, wire.FlagConflicts)
}

func (s conflictSearch) Log(n int) []conflict.Entry {
	entries, _ := s.askAll(conflictLogRequest{Last: n})
	return conflict.Merge(entries)
}

func (s conflictSearch) ClearLog() (missed int) {
	_, missed = s.askAll(conflictLogRequest{Clear: true})
	return missed
}

// askAll returns the entries with which the members answer, and how many members have not answered.
func (s conflictSearch) askAll(q conflictLogRequest) (entries []conflict.Entry, missed int) {
	own := s.own.answer(q)
	entries, answered := own.ConflictLog, map[ring.NodeID]bool{own.Node: true}
	for _, r := range s.peers.sendTo(s.peers.Reachable(), s.keys.opts.Timeout, request{ConflictLog: &q}) {
		entries, answered[r.Node] = append(entries, r.ConflictLog...), true
	}
	for _, x := range s.keys.Ring().Members {
		if !answered[x.ID] && x.State != ring.Lost {
			missed++
		}
	}
	return entries, missed
}
