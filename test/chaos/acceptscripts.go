package main

import (
	"context"
	"strings"
	"time"
)

// endless are scripts that want all time or all memory, each with a word of the error that it must end with.
var endless = []struct{ name, text, ends string }{
	{"endless loop", `while true do pcall(function() while true do end end) end`, "limit"},
	{"endless errors", `while true do pcall(error) end`, "limit"},
	{"endless commands", `while true do redis.call('append', KEYS[1], 'x') end`, "limit"},
	{"endless string", `local s = 'x' while true do s = s .. s end`, "limit"},
	{"giant table", `local t = {} for i = 1, 1e12 do t['k' .. i] = {} end`, "limit"},
	{"deep recursion", `local function f() f() f() end while true do pcall(f) end`, "limit"},
	{"pattern bomb", `return ('a'):rep(100000):find(('a*'):rep(30) .. 'b')`, "limit"},
	{"string.rep", `while true do local s = string.rep('x', 3e7) end`, "limit"},
	{"coroutines", `while true do coroutine.wrap(function() coroutine.yield() end)() end`, "limit"},
	{"metatable of strings", `getmetatable('').__index = function() while true do end end`, "readonly"},
}

// hostileScripts runs each of them while every node is sent PING. Their budget of time is --round.
func hostileScripts(ctx context.Context, h *house) error {
	nodes, err := h.three(ctx)
	if err != nil {
		return err
	}
	c, budget := nodes[0].client.WithTimeout(time.Minute), h.round.Milliseconds()
	if err := c.Do(ctx, "CONFIG", "SET", "script-time-limit", budget, "lua-time-limit", budget).Err(); err != nil {
		return err
	}
	w, err := watch(nodes[0].Addr, nodes[1].Addr, nodes[2].Addr)
	if err != nil {
		return err
	}
	defer w.close()
	for _, s := range endless {
		if _, err := w.take(); err != nil {
			return err
		}
		from := time.Now()
		err := c.Eval(ctx, `redis.call('set', KEYS[1], 1) `+s.text, []string{s.name}).Err()
		took := time.Since(from)
		// a script is not charged for the time in which it has no processor
		if err == nil || !strings.Contains(err.Error(), s.ends) || took > 2*h.round {
			h.fault("%s ends after %s with %v", s.name, ms(took), err)
		}
		if n, err := c.Exists(ctx, s.name).Result(); err != nil || n != 0 && s.ends == "limit" {
			h.fault("%s has left %d keys (%v)", s.name, n, err)
		}
		seen, err := w.take()
		if err != nil {
			return err
		}
		var worst time.Duration
		for _, l := range seen {
			worst = max(worst, l.Worst)
			if l.Errors > 0 {
				h.fault("PING beside %s: %s", s.name, l.Text)
			}
		}
		h.measured(s.name+", over after "+ms(took)+": the slowest PING", worst.Seconds()*1000, 50, "ms")
	}
	return nil
}
