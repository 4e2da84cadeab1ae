package sim

import "shoal/internal/wire"

// scriptLock is the workload of a lock in one key, which a script takes by creating it. The owner that forwards such a
// script casts the second vote, and continues the operation if it refuses. The lock must have one holder at a time.
type scriptLock struct {
	w      *World
	tokens []string // by client: the token by which it may hold the lock
	holder *client  // the client that was granted the lock and has not begun to release it
}

const acquireOneKey = `if redis.call('exists', KEYS[1]) > 0 then return 0 end ` +
	`redis.call('set', KEYS[1], ARGV[1]) return 1`

func startScriptLock(w *World) workload {
	w.keys = []string{lockA}
	return &scriptLock{w: w, tokens: make([]string, w.cfg.clients)}
}

func (s *scriptLock) draw(c *client) []*operation {
	text, token := releaseLock, s.tokens[c.index]
	switch {
	case token == "":
		text, token = acquireOneKey, s.w.nextValue()
	case s.holder == c && s.w.rand.percent(50): // the holder keeps the lock for a while
		return nil
	case s.holder == c:
		s.holder = nil
	}
	op := s.w.newCommand("eval", text, "1", lockA, token)
	op.token = token
	return []*operation{op}
}

func (s *scriptLock) ended(op *operation) {
	w, c := s.w, op.client
	if c == nil {
		return
	}
	w.stats.scripts++
	switch acquires := string(op.args[0]) == acquireOneKey; {
	case op.status == wire.Failed:
		w.fail("script failed: op %d is answered %s", op.id, op.result.Err)
	case acquires && op.status == wire.Uncertain:
		s.tokens[c.index] = op.token
	case op.status != wire.OK:
	case !acquires:
		s.tokens[c.index] = ""
	case op.result.Int == 1:
		if s.holder != nil {
			w.fail("two holders: op %d of client %d gets the lock of client %d", op.id, c.index, s.holder.index)
		}
		s.holder, s.tokens[c.index] = c, op.token
		w.stats.locks++
	}
}

func (s *scriptLock) settled() {}
