package sim

import (
	"shoal/internal/causal"
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// scripts is the workload of Lua scripts. It checks that:
//   - a script is atomic, also on a key that it computes: no replica and no reader has half of its writes;
//   - a script that exceeds its limits writes nothing;
//   - a lock that a script takes by creating keys has one holder at a time;
//   - all that also holds for scripts that find their keys with KEYS or SCAN.
type scripts struct {
	w      *World
	locks  int      // percent of the operations that are about the lock
	tokens []string // by client: the token by which it may hold the lock
	holder *client  // the client that was granted the lock and has not begun to release it
}

// The scripts on the pair are called with its first key and compute the second.
const (
	secondKey = `local b = string.sub(KEYS[1], 1, -2) .. 'b' `
	writePair = secondKey + `redis.call('set', KEYS[1], ARGV[1]) redis.call('set', b, ARGV[1]) `
	readPair  = secondKey + `return {redis.call('get', KEYS[1]) or 'none', redis.call('get', b) or 'none'}`
	swapPair  = secondKey + `local old = {redis.call('get', KEYS[1]) or 'none', redis.call('get', b) or 'none'} ` +
		writePair + `return old`
	deletePair = secondKey + `return redis.call('del', KEYS[1], b)`
	flushPair  = `local cursor, n = 0, 0 ` +
		`repeat local page = redis.call('scan', cursor, 'match', '{pair}*', 'count', 1) ` +
		`cursor = tonumber(page[1]) for _, key in ipairs(page[2]) do n = n + redis.call('del', key) end ` +
		`until cursor == 0 return n`
	endless = writePair + `while true do end`

	createLock  = `redis.call('set', KEYS[1], ARGV[1]) redis.call('set', KEYS[2], ARGV[1]) return 1`
	acquireLock = `if redis.call('exists', KEYS[1], KEYS[2]) > 0 then return 0 end ` + createLock
	listAndLock = `if #redis.call('keys', '{lock}*') > 0 then return 0 end ` + createLock
	// recordLock also overwrites a key, so it could not be withdrawn after a lost vote.
	recordLock = `if redis.call('exists', KEYS[2]) > 0 then return 0 end ` +
		`if not redis.call('set', KEYS[1], ARGV[1], 'nx') then return 0 end ` +
		`redis.call('set', '` + lastHolder + `', ARGV[1]) ` + createLock
	releaseLock = `for _, key in ipairs(KEYS) do ` +
		`if redis.call('get', key) == ARGV[1] then redis.call('del', key) end end return 1`

	lockA, lockB, lastHolder = "{lock}a", "{lock}b", "last{lock}"
)

// shapeScripts leaves out what repairs rows one at a time, as shapePairs does.
func shapeScripts(c *Config, r *random) bool {
	c.clients, c.load, c.entries, c.ranges = r.between(3, 4), min(c.load, 3000), 1000, 10
	c.compares, c.corruptions, c.disks, c.backups, c.caps = 0, 0, false, false, false
	c.focusOnRivals(r)
	return c.strict && !c.hints && !c.fulls && c.moves == 0
}

func startScripts(w *World) workload {
	w.keys = []string{pairA, pairB, lockA, lockB, lastHolder}
	return &scripts{w: w, locks: w.rand.between(30, 95), tokens: make([]string, w.cfg.clients)}
}

func (s *scripts) draw(c *client) []*operation {
	w := s.w
	if w.rand.percent(s.locks) && (s.holder != c || w.rand.percent(25)) { // the holder keeps the lock for a while
		return []*operation{s.drawLock(c)}
	}
	name, text := "eval", []string{writePair, writePair, swapPair, deletePair, readPair, readPair}[w.rand.below(6)]
	if text == readPair && w.rand.percent(70) {
		name = "eval_ro"
	} else if w.rand.percent(4) {
		text = endless
	} else if text == deletePair && w.rand.percent(50) {
		text = flushPair
	}
	return []*operation{w.newCommand(name, text, "1", pairA, w.nextValue())}
}

func (s *scripts) drawLock(c *client) *operation {
	text, token := releaseLock, s.tokens[c.index]
	if token == "" {
		text, token = acquireLock, s.w.nextValue()
		if x := s.w.rand.below(100); x < 25 {
			text = listAndLock
		} else if x < 50 {
			text = recordLock
		}
	} else if s.holder == c {
		s.holder = nil
	}
	op := s.w.newCommand("eval", text, "2", lockA, lockB, token)
	op.token = token
	return op
}

func (s *scripts) ended(op *operation) {
	w, c, r := s.w, op.client, &op.result
	if c == nil {
		return
	}
	w.stats.scripts++
	text := string(op.args[0])
	acquires := text == acquireLock || text == listAndLock || text == recordLock
	switch {
	case text == endless && (op.status == wire.OK || len(op.facts) > 0):
		w.fail("aborted script has written: op %d ended with status %d", op.id, op.status)
	case op.status == wire.Failed && text != endless:
		w.fail("script failed: op %d is answered %s", op.id, r.Err)
	case acquires && op.status == wire.Uncertain:
		s.tokens[c.index] = op.token
	case op.status != wire.OK:
	case acquires && r.Int == 1:
		if s.holder != nil {
			w.fail("two holders: op %d of client %d gets the lock of client %d", op.id, c.index, s.holder.index)
		}
		s.holder, s.tokens[c.index] = c, op.token
		w.stats.locks++
	case text == releaseLock:
		s.tokens[c.index] = ""
	case (text == deletePair || text == flushPair) && r.Int == 1:
		w.fail("half of a write: op %d deletes one key of the pair", op.id)
	case text == readPair && w.mayLackPart(op):
	case text == readPair, text == swapPair:
		if values := linesOf(r); len(values) != 2 || values[0] != values[1] {
			w.fail("half of a write: op %d reads %q", op.id, values)
		}
	}
}

func (s *scripts) settled() {}

// lua is the interpreter that the nodes of a world share, because creating one is expensive.
type lua struct {
	machine  *script.Machine
	programs map[string]*script.Program
}

// evaluator returns the evaluator of one boot. Scripts are limited by steps only: there is no real time here.
func (l *lua) evaluator() *script.Evaluator {
	return &script.Evaluator{Compile: l.compile, Limits: script.Limits{Steps: 1000, Bytes: 1 << 20}, Hurried: true}
}

func (l *lua) compile(text []byte) (p *script.Program, err error) {
	if p = l.programs[string(text)]; p == nil {
		if p, err = script.Compile(text); err == nil {
			l.programs[string(text)] = p
		}
	}
	return p, err
}

// nodeScripts is the types.Scripts of a simulated node. It tells the oracle which operation a computed key belongs to.
type nodeScripts struct {
	n         *node // nil for the reference of the commands workload
	lua       *lua
	evaluator *script.Evaluator
}

func (w *World) newScripts(n *node) types.Scripts {
	if w.lua == nil {
		w.lua = &lua{programs: map[string]*script.Program{}}
	}
	return nodeScripts{n, w.lua, w.lua.evaluator()}
}

func (x nodeScripts) Eval(s *types.Space, args [][]byte, readOnly bool) types.Reply {
	return x.run(x.evaluator.Eval, s, args, readOnly)
}

func (x nodeScripts) Call(s *types.Space, args [][]byte, readOnly bool) types.Reply {
	return x.run(x.evaluator.Call, s, args, readOnly)
}

func (x nodeScripts) run(
	run func(*types.Space, [][]byte, bool) types.Reply, s *types.Space, args [][]byte, readOnly bool,
) types.Reply {
	if x.lua.machine == nil {
		x.lua.machine = script.NewMachine()
	}
	x.evaluator.Machine = x.lua.machine
	if row := s.Row; x.n != nil {
		defer func() { s.Row = row }()
		s.Row = func(key []byte) (causal.Row, bool) {
			x.n.opAt[&key[0]] = x.n.opOf(args[0])
			return row(key)
		}
	}
	reply := run(s, args, readOnly)
	s.Conditional = s.Conditional && !bug(ScriptNotVotedOn)
	if bug(AbortedScriptWrites) && x.evaluator.Ended && !x.evaluator.Hurried {
		for _, key := range []string{pairA, pairB} {
			s.Do(opSet, []byte(key), args[len(args)-1:])
		}
	}
	return reply
}
