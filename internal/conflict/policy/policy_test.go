package policy

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"shoal/internal/conflict"
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

func TestTheLongestPatternWinsInEveryDatabase(t *testing.T) {
	set := NewSet([]Policy{{"*", Newest, ""}, {"lock:*", Keep, ""}, {"a*", Function, "f"}, {"*z", "later", ""}})
	for key, want := range map[string]string{
		"k": "* true", "lock:1": "lock:* false", "ab": "a* true", "az": "*z false",
	} {
		for _, db := range []int{0, 9} {
			if p, resolves := set.For(ring.InDatabase(db, []byte(key))); fmt.Sprint(p.Pattern, " ", resolves) != want {
				t.Errorf("%s in database %d gets %v, %v", key, db, p, resolves)
			}
		}
	}
	if (*Set)(nil).Active() || NewSet([]Policy{{"*", Keep, ""}}).Active() || !set.Active() {
		t.Error("only a set that resolves something is active")
	}
}

// sweepsUntil runs sweeps of one page each from one time to another, and returns their partitions.
func sweepsUntil(b *Backlog, now, end int64) (swept []ring.Partition) {
	for now <= end {
		page, at, ok := b.NextPage(now)
		if ok {
			swept = append(swept, page.Partition)
			b.Listed(now, now, Position{})
			continue
		}
		if at == 0 {
			break
		}
		now = at
	}
	slices.Sort(swept)
	return swept
}

func TestAPartitionIsSweptOnceForEachCause(t *testing.T) {
	var b Backlog
	now := int64(0)
	expect := func(cause string, want ...ring.Partition) {
		t.Helper()
		now += 1e6
		if !slices.Equal(sweepsUntil(&b, now, now+1e5), want) {
			t.Errorf("%s does not sweep exactly %v", cause, want)
		}
	}
	b.SetRoles([]Role{Leads, Follows, LeadsWhileSyncing})
	expect("a start", 0, 2)
	b.SetRoles([]Role{Leads, Follows, LeadsWhileSyncing})
	expect("no change")
	b.SetRoles([]Role{Follows, Leads, Leads})
	expect("a new leader or the end of a sync", 1, 2)
	b.SetRoles([]Role{Follows, LeadsAll, Leads})
	expect("the return of the last owner", 1)
	b.SweepAll()
	expect("a new policy", 1, 2)
	b.Missed(0)
	b.Retry(now, 2)
	expect("a failed write", 2)
	for i := range 2 * maxQueuedKeys {
		b.Add([]byte(strconv.Itoa(i/2)), 2)
	}
	expect("a queue that is just full")
	b.Add([]byte("more"), 1)
	expect("an overflow", 1)
	if n := len(b.Take(2 * maxQueuedKeys)); n != maxQueuedKeys || b.bytes != 0 {
		t.Errorf("the queue had %d keys, and keeps %d bytes", n, b.bytes)
	}
}

func TestSweepsArePaced(t *testing.T) {
	var b Backlog
	b.SetRoles([]Role{Leads})
	b.NextPage(100)
	b.Listed(100, 110, Position{From: 7})
	if _, at, ok := b.NextPage(110); ok || at != 140 {
		t.Errorf("after a page of 10 ms, the next is due at %d", at)
	}
	if page, _, _ := b.NextPage(140); page.From != 7 {
		t.Errorf("the sweep continues at %d", page.From)
	}
	now, pauses := int64(140), []int64{}
	for range 9 {
		b.ListFailed(now)
		_, at, _ := b.NextPage(now)
		pauses, now = append(pauses, at-now), at
		b.NextPage(now)
	}
	if !slices.Equal(pauses, []int64{500, 1000, 2000, 4000, 8000, 16000, 32000, 60000, 60000}) {
		t.Errorf("the pauses after failures are %v", pauses)
	}
}

func luaWith(t *testing.T, body string) *Lua {
	lib, err := script.NewMachine().Library([]byte(
		"#!lua name=l\nredis.register_function('f', function(keys, values) " + body + " end)"))
	if err != nil {
		t.Fatal(err)
	}
	return &Lua{
		Find:   func(name string, _ []byte) (*script.Library, string, error) { return lib, name, nil },
		Limits: script.Limits{Steps: 100_000, Bytes: 1 << 20},
	}
}

func TestAFunctionMustReturnAStringWithinItsLimits(t *testing.T) {
	for body, want := range map[string]string{
		"return 1.5": "did not return a string", "": "did not return a string", "error('no')": "no script: f",
		"while true do end": "instruction limit", "return redis.call('PING')": "cannot call commands",
		"return string.rep('x', 2^21)": "limit",
	} {
		_, err := luaWith(t, body).Merge("f", [][]byte{[]byte("k")}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q fails with %v", body, err)
		}
	}
}

// conflictsReply is the result of CONFLICTS GET. Each conflict has the rivals a and b, and a newer deletion.
func conflictsReply(list ...conflict.Conflict) []wire.Result {
	b := fmt.Appendf(nil, "*2\r\n$3\r\nctx\r\n*%d\r\n", len(list))
	for _, x := range list {
		x.Rivals = []conflict.Rival{
			{ID: "1", Value: []byte("a")}, {ID: "2", Value: []byte("b")}, {ID: "3", Deleted: true, Written: 2},
		}
		b = types.AppendConflict(append(b, "*3\r\n"...), x)
	}
	return []wire.Result{{Form: types.Tree, Value: b}}
}

func field(name string) conflict.Conflict {
	return conflict.Conflict{Kind: conflict.Field, Element: []byte(name)}
}

func TestEachActionWritesItsResolution(t *testing.T) {
	merger := luaWith(t, "return table.concat(keys) .. table.concat(values)")
	for kind := conflict.Value; kind <= conflict.Delete; kind++ {
		want := map[Action]string{Newest: "[ctx 1]"}
		switch kind {
		case conflict.Value:
			want[Function] = "[ctx 1 VALUE kab]"
		case conflict.Field:
			want[Function] = "[ctx 1 VALUE keab]"
		case conflict.Delete:
			want = nil
		}
		for _, action := range []Action{Newest, Function} {
			r := Resolution{Key: ring.InDatabase(3, []byte("k")), Policy: Policy{"*", action, "f"}, Complete: true}
			r.Next(nil, merger)
			got := ""
			for _, op := range r.Next(conflictsReply(conflict.Conflict{Kind: kind, Element: []byte("e")}), merger) {
				got += fmt.Sprintf("%s", op.Args)
			}
			if got != want[action] {
				t.Errorf("%s writes %q for a %s conflict", action, got, kind)
			}
		}
	}
}

func TestAFailingFieldIsCountedOnceAndHoldsUpNoOther(t *testing.T) {
	merger := luaWith(t, "if keys[2] == 'good' then return '' end")
	r := Resolution{Key: []byte("k"), Policy: Policy{"*", Function, "f"}}
	r.Next(nil, merger)
	r.Next(conflictsReply(field("bad"), field("good")), merger)
	r.Next([]wire.Result{{Int: 1}}, merger)
	ops := r.Next(conflictsReply(field("bad")), merger)
	if ops != nil || r.Resolved != 1 || r.Failures != 1 || r.Retry {
		t.Errorf("the resolution ends as %+v with %v", r, ops)
	}
}

func TestAKeyHasOneOperationInFlight(t *testing.T) {
	merger := luaWith(t, "return keys[2]")
	for _, x := range []struct {
		result wire.Result // of each write
		want   string
	}{
		{wire.Result{Int: 1}, "x y z read"},
		{wire.Result{Status: wire.Failed, Err: "ERR too large"}, "x y z"},
		{wire.Result{Status: wire.Uncertain}, "x"},
	} {
		r := Resolution{Key: []byte("k"), Policy: Policy{"*", Function, "f"}}
		r.Next(nil, merger)
		var got []string
		for ops := r.Next(conflictsReply(field("x"), field("y"), field("z")), merger); len(ops) > 0; {
			if len(ops) > 1 {
				t.Fatalf("%d operations run at once", len(ops))
			}
			if ops[0].Code == opGet {
				got = append(got, "read")
				break
			}
			got = append(got, string(ops[0].Args[3]))
			ops = r.Next([]wire.Result{x.result}, merger)
		}
		if strings.Join(got, " ") != x.want {
			t.Errorf("with the result %+v, the operations are %q", x.result, got)
		}
	}
}

func TestOnlyAFailureThatMayPassIsRetried(t *testing.T) {
	for _, result := range []wire.Result{
		{Status: wire.NoReplicas}, {Status: wire.Uncertain}, {Status: wire.Failed, Err: "OOM full"},
		{Status: wire.Failed, Err: "ERR too large"},
	} {
		r := Resolution{Key: []byte("k"), Policy: Policy{"*", Newest, ""}, Complete: true}
		r.Next(nil, nil)
		r.Next(conflictsReply(field("f")), nil)
		ops, lasting := r.Next([]wire.Result{result}, nil), result.Err == "ERR too large"
		if ops != nil || r.Retry == lasting || (r.Failures == 1) != lasting {
			t.Errorf("after %+v the resolution is %+v", result, r)
		}
	}
}

func TestNewestNeverRewritesAValueWhileAnOwnerIsAway(t *testing.T) {
	r := Resolution{Key: []byte("k"), Policy: Policy{"*", Newest, ""}, Level: ring.Level3}
	if ops := r.Next(nil, nil); ops != nil {
		t.Errorf("at feature level 3, the resolution begins with %v", ops)
	}
	r.Level = ring.Level4
	for _, results := range [][]wire.Result{nil, {{Int: 1000}}, {{Int: 3}}} {
		if ops := r.Next(results, nil); len(ops) != 1 || ops[0].Code != types.KeepNewest {
			t.Fatalf("after %v, it continues with %v", results, ops)
		}
	}
	if ops := r.Next([]wire.Result{{}}, nil); ops != nil || r.Resolved != 1003 || r.Retry {
		t.Errorf("the resolution ends as %+v with %v", r, ops)
	}
}
