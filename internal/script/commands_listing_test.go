package script

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/ring"
)

// storedKeys is a types.Keyspace of string keys, which counts the rows that are read from it.
type storedKeys struct {
	keys    []types.ListedKey
	rows    map[string]causal.Row
	sorting bool
	listed  int
}

var listingSnapshot = types.Snapshot{Now: 1, Last: causal.Dot{Actor: 1}, Clock: new(causal.Clock)}

// storeKeys returns a replica with the keys k1 to kn in database 1, and one key of database 0 in the same slot.
func storeKeys(n int) *storedKeys {
	slot := ring.SlotOfDatabase(1)
	s := &types.Space{Rules: &types.Rules{}}
	s.Begin(slot, types.Snapshot{Now: 1, Last: causal.Dot{Actor: 2}, Clock: new(causal.Clock)})
	s.Row = func([]byte) (causal.Row, bool) { return causal.Row{}, true }
	neighbor := []byte("n")
	for i := 0; ring.SlotOf(neighbor) != slot; i++ {
		neighbor = fmt.Append(nil, "n", i)
	}
	s.Do(types.Named("set"), neighbor, [][]byte{[]byte("v")})
	s.Enter(ring.InDatabase(1, nil))
	for i := 1; i <= n; i++ {
		s.Do(types.Named("set"), fmt.Append(nil, "k", i), [][]byte{[]byte("v")})
	}
	stored := &storedKeys{rows: map[string]causal.Row{}}
	for _, c := range s.Changes() {
		stored.rows[string(c.Key)] = c.After
		stored.keys = append(stored.keys,
			types.ListedKey{At: ring.CursorOf(slot, c.Key), Name: c.Key, Kind: c.After.Visible(1).Kind})
	}
	slices.SortFunc(stored.keys, func(a, b types.ListedKey) int { return cmp.Compare(a.At, b.At) })
	return stored
}

func (s *storedKeys) List(from ring.Cursor, limit int) (types.KeyPage, error) {
	if s.sorting {
		return types.KeyPage{Next: from}, nil
	}
	first, _ := slices.BinarySearchFunc(s.keys, from, func(k types.ListedKey, at ring.Cursor) int {
		return cmp.Compare(k.At, at)
	})
	end := min(first+limit, len(s.keys))
	page := types.KeyPage{Keys: slices.Clone(s.keys[first:end]), Next: ring.CursorEnd}
	s.listed += end - first
	if end < len(s.keys) {
		page.Next = s.keys[end].At
	}
	return page, nil
}

func (s *storedKeys) Count(int) (int64, error) { return int64(len(s.keys) - 1), nil }

// space returns a Space of database 1 on the replica.
func (s *storedKeys) space() *types.Space {
	e := &Evaluator{Compile: Compile, Limits: Limits{Steps: 1 << 30, Bytes: 64 << 20}}
	space := &types.Space{Rules: &types.Rules{Scripts: e}}
	space.Begin(ring.SlotOfDatabase(1), listingSnapshot)
	space.Row = func(key []byte) (causal.Row, bool) { return s.rows[string(key)], true }
	space.Keyspace, space.Current = s, true
	return space
}

// evalIn runs a script that returns a string, and returns that or the error.
func evalIn(s *types.Space, text string) string {
	const helpers = `local call = redis.call
		local function sorted(list) table.sort(list) return table.concat(list, ' ') end
		local function scan(...)
			local cursor, all = 0, {}
			repeat
				local page = call('scan', tostring(cursor), ...)
				cursor = tonumber(page[1])
				for _, key in ipairs(page[2]) do all[#all + 1] = key end
			until cursor == 0
			return all
		end `
	s.Run(types.Named("eval"), ring.InDatabase(1, nil), [][]byte{[]byte(helpers + text), []byte("0")})
	return s.Reply.Err + string(s.Reply.Value)
}

func TestListingSeesTheScriptsOwnWrites(t *testing.T) {
	const all = ` return sorted(call('keys', '*')) .. '|' .. sorted(scan('count', 1)) .. '|' .. call('dbsize')`
	for text, want := range map[string]string{
		``: "k1 k2 k3|k1 k2 k3|3",
		`call('del', 'k2') call('set', 'a', 1) call('set', 'k1', 2)`:               "a k1 k3|a k1 k3|3",
		`call('dbsize') call('del', 'k2') call('dbsize') call('set', 'k2', 1)`:     "k1 k2 k3|k1 k2 k3|3",
		`call('sadd', 'a', 1) call('dbsize') call('srem', 'a', 1)`:                 "k1 k2 k3|k1 k2 k3|3",
		`call('rename', 'k1', 'b') call('pexpireat', 'k2', 0) call('set', '', '')`: " b k3| b k3|3",
		`call('set', 'a', 1) call('flushdb') call('set', 'k3', 1)`:                 "k3|k3|1",
	} {
		if got := evalIn(storeKeys(3).space(), text+all); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestListingOptions(t *testing.T) {
	for text, want := range map[string]string{
		`return sorted(scan('match', 'k[13]'))`: "k1 k3",
		`call('del', 'k1') call('rpush', 'k1', 1) call('rpush', 'l', 1) return sorted(scan('type', 'LIST'))`: "k1 l",
		`call('del', 'k1', 'k3') return call('randomkey') .. call('randomkey')`:                              "k2k2",
		`call('flushdb', 'async') return tostring(call('randomkey'))`:                                        "false",
		`local seen, names = {}, {} for i = 1, 200 do seen[call('randomkey')] = true end
			for key in pairs(seen) do names[#names + 1] = key end return sorted(names)`: "k1 k2 k3",
		`return redis.pcall('scan', 'x')`:                   types.ErrCursor,
		`return redis.pcall('scan', 0, 'count', 0)`:         "ERR syntax error",
		`return redis.pcall('flushdb', 'now')`:              "ERR syntax error",
		`return redis.pcall('flushall')`:                    errFlushAll,
		`call('select', 2) return redis.pcall('keys', '*')`: errOtherDatabase,
		`call('select', 0) return redis.pcall('dbsize')`:    errOtherDatabase,
	} {
		if got := evalIn(storeKeys(3).space(), text); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestListingReadsOnlyWhatItReturns(t *testing.T) {
	stored := storeKeys(2000)
	got := evalIn(stored.space(), `return call('dbsize') .. ' ' .. #call('scan', 0)[2] .. ' ' .. #call('randomkey')`)
	if !strings.HasPrefix(got, "2000 10 ") || stored.listed > 30 {
		t.Errorf("got %q after reading %d rows", got, stored.listed)
	}
	stored.listed = 0
	got = evalIn(stored.space(), `for i = 1, 2000 do call('set', 'new' .. i, 1) end
		local seen, all = {}, scan()
		for _, key in ipairs(all) do assert(not seen[key], key) seen[key] = true end
		return #all .. ' ' .. call('dbsize')`)
	if got != "4000 4000" || stored.listed > 5000 {
		t.Errorf("got %q after reading %d rows", got, stored.listed)
	}
}

func TestAnInexactListingDiscardsTheRun(t *testing.T) {
	const text = `call('set', 'a', 1) redis.pcall('keys', '*') return 'caught'`
	stored := storeKeys(3)
	s := stored.space()
	s.Current = false
	evalIn(s, text)
	if !s.WantsCurrent {
		t.Error("a replica that may lack writes was listed")
	}
	stored.sorting, s = true, stored.space()
	if got := evalIn(s, text); got != types.ErrLongScript || s.Writes() {
		t.Errorf("while the replica is sorting, got %q, wrote: %v", got, s.Writes())
	}
	stored.sorting = false
	if got := evalIn(s, `return sorted(call('keys', '*'))`); got != "k1 k2 k3" {
		t.Errorf("after a discarded run, got %q", got)
	}
}

func TestElementCursorsSurviveLuaNumbers(t *testing.T) {
	got := evalIn(storeKeys(0).space(), `for i = 1, 600 do
			call('sadd', 's', 'm' .. i) call('hset', 'h', 'f' .. i, 1) call('zadd', 'z', i, 'm' .. i)
		end
		local counts = {}
		for _, c in ipairs({{'sscan', 's'}, {'hscan', 'h'}, {'zscan', 'z'}}) do
			local cursor, n = 0, 0
			repeat
				local page = call(c[1], c[2], tostring(cursor))
				cursor, n = tonumber(page[1]), n + #page[2]
				assert(tonumber(tostring(cursor)) == cursor)
			until cursor == 0
			counts[#counts + 1] = n
		end
		return table.concat(counts, ' ')`)
	if got != "600 1200 1200" {
		t.Errorf("got %q", got)
	}
}
