package script

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

func liveHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func mustCompile(t *testing.T, format string, args ...any) *Program {
	t.Helper()
	p, err := Compile(fmt.Appendf(nil, format, args...))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestCacheCountsRealMemory(t *testing.T) {
	for _, c := range []struct {
		name, text  string
		count, most int // scripts, and bytes that each may take
	}{
		{"one line", "return %d", 2000, 5 << 9},
		{"lock", "if redis.call('get', KEYS[1]) then return redis.call('pexpire', KEYS[1], %d) end", 1000, 4 << 10},
		{"functions", "local t = %d " + strings.Repeat("t = function() return t end ", 200), 20, 256 << 10},
		{"statements", "local t = {%d} " + strings.Repeat("t.field = t.other .. #t\n", 1000), 10, 320 << 10},
		{"long string", "return %d, '" + strings.Repeat("x", 40_000) + "'", 20, 160 << 10},
	} {
		cache, before := NewCache(1<<30, 0), liveHeap()
		for i := range c.count {
			cache.Add(mustCompile(t, c.text, i))
		}
		used := liveHeap() - before
		t.Logf("%s: %d bytes each, counted as %d", c.name, used/c.count, cache.Bytes()/c.count)
		if counted := cache.Bytes(); counted < used*9/10 || counted > used*3/2 || used > c.count*c.most {
			t.Errorf("%s: %d scripts take %d bytes, and the cache counts %d", c.name, c.count, used, counted)
		}
	}
}

func TestCacheEvictsTheLeastRecentlyUsed(t *testing.T) {
	const limit = 64 << 10
	cache := NewCache(limit, limit)
	pinned, promoted := mustCompile(t, "return 'pinned'"), cache.Add(mustCompile(t, "return 'promoted'"))
	cache.Pin(pinned)
	cache.Pin(promoted)
	hot, cold := cache.Add(mustCompile(t, "return 'hot'")), cache.Add(mustCompile(t, "return 'cold'"))
	for i := range 200 {
		cache.Add(mustCompile(t, "return %d", i))
		if cache.WithText(hot.Text) != hot {
			t.Fatalf("a script in constant use was evicted after %d others", i)
		}
	}
	if cache.WithSHA([]byte(cold.SHA)) != nil || cache.WithText(cold.Text) != nil {
		t.Error("an unused script outlived 200 others")
	}
	if cache.WithSHA([]byte(pinned.SHA)) != pinned || cache.WithSHA([]byte(promoted.SHA)) != promoted {
		t.Error("unpinned scripts evicted a pinned one")
	}
	for i := range 200 {
		cache.Pin(mustCompile(t, "return -%d", i))
	}
	if cache.Bytes() > 2*limit || cache.WithText(pinned.Text) != nil || cache.WithText(hot.Text) != hot {
		t.Errorf("pinned scripts do not keep to their own limit: the cache has %d bytes", cache.Bytes())
	}
	cache.Clear()
	if cache.Len() != 0 || cache.Bytes() != 0 {
		t.Errorf("%d scripts and %d bytes remain after Clear", cache.Len(), cache.Bytes())
	}
}

func TestMachineRetainsBoundedMemory(t *testing.T) {
	library := func(m *Machine, i int, body string) *Run {
		lib, err := m.Library(fmt.Appendf(nil, "#!lua name=l%d\n%s", i, body))
		if err != nil {
			t.Fatal(err)
		}
		return &Run{Library: lib, Function: "f"}
	}
	var growing *Run
	for name, next := range map[string]func(m *Machine, i int) *Run{
		"libraries with large variables": func(m *Machine, i int) *Run {
			return library(m, i, "local s = ('x'):rep(2^20) redis.register_function('f', function() return #s end)")
		},
		"a library whose variable grows": func(m *Machine, i int) *Run {
			if i == 0 {
				growing = library(m, i,
					"local t = {} redis.register_function('f', function() t[#t+1] = ('x'):rep(2^20) end)")
			}
			return growing
		},
	} {
		m, before := NewMachine(), liveHeap()
		for i := range 60 {
			r := next(m, i)
			r.Limits = Limits{Steps: 1 << 20, Bytes: 8 << 20}
			if reply, over := m.Run(r); over || reply.Err != "" {
				t.Fatalf("%s: %s", name, reply.Err)
			}
		}
		if used := liveHeap() - before; used > maxRetained*3/2 {
			t.Errorf("%s: the machine retains %d MiB", name, used>>20)
		}
		runtime.KeepAlive(m)
	}
}
