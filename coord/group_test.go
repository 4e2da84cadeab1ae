package coord

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// group is commands on keys of one slot as one operation, such as "set {k}a 1".
func groupOp(marks map[string][]byte, lines ...string) wire.Op {
	var g types.Group
	for _, key := range []string{"{k}a", "{k}b"} {
		if mark, ok := marks[key]; ok {
			g.Unless([]byte(key), mark)
		}
	}
	for _, line := range lines {
		words := strings.Fields(line)
		var args [][]byte
		for _, w := range words[2:] {
			args = append(args, []byte(w))
		}
		g.Add(types.Named(words[0]), []byte(words[1]), args)
	}
	return wire.Op{Code: g.Code, Key: g.Args[1], Args: g.Args}
}

// replies formats the replies of a group.
func replies(r wire.Result) string {
	if r.Status != wire.OK || r.Form != types.Raw {
		return fmt.Sprintf("status %d, form %d %s", r.Status, r.Form, r.Err)
	}
	var list []string
	for rest := r.Value; len(rest) > 0; {
		x, more, ok := types.DecodeReply(rest)
		if !ok {
			return "not replies"
		}
		text := string(x.Value)
		switch x.Form {
		case types.Null:
			text = "nil"
		case types.Int:
			text = fmt.Sprint(x.Int)
		case types.OK:
			text = "OK"
		case types.Error:
			text = x.Err
		}
		list, rest = append(list, text), more
	}
	return strings.Join(list, " ")
}

func (x *cluster) group(at int, want string, lines ...string) {
	x.t.Helper()
	if got := replies(x.do(at, groupOp(nil, lines...))); got != want {
		x.t.Fatalf("at %d: %s, want %s", at, got, want)
	}
}

func (x *cluster) mark(key string) []byte {
	x.t.Helper()
	r := x.do(a, wire.Op{Code: types.Watch, Key: []byte(key)})
	x.expect(r, wire.OK)
	return r.Value
}

// torn reports the stores that hold only one of the two keys.
func (x *cluster) torn() (list []int) {
	for i, s := range x.stores {
		if s.rows["{k}a"].Empty() != s.rows["{k}b"].Empty() {
			list = append(list, i)
		}
	}
	return list
}

func TestAGroupOnAnyNode(t *testing.T) {
	x := newCluster(t)
	for at := range x.machines {
		v := fmt.Sprint(at)
		x.group(at, "OK OK "+v, "set {k}a "+v, "set {k}b "+v, "get {k}a")
		for other := range x.machines {
			x.group(other, v+" "+v+" nil", "get {k}a", "get {k}b", "get {k}c")
		}
	}
	if n := x.stores[a].replica.Seq; n != 8 || x.stores[b].replica.Seq != 0 {
		t.Fatalf("%d dots", n)
	}
}

// Each owner has all of a transaction or none of it, whichever messages arrive.
func TestAGroupTravelsInOnePiece(t *testing.T) {
	x := newCluster(t)
	x.held[[2]int{a, b}] = true
	id := x.begin(a, groupOp(nil, "set {k}a 1", "set {k}b 1"))
	x.wait(10)
	x.ends(id, wire.OK)
	if list := x.torn(); list != nil || !x.stores[b].rows["{k}a"].Empty() || x.stores[c].rows["{k}a"].Empty() {
		t.Fatalf("torn at %v", list)
	}
	x.held[[2]int{a, b}] = false
	x.down(a)
	x.group(b, "1 1", "get {k}a", "get {k}b") // c tells it
	if list := x.torn(); list != nil || x.stores[b].rows["{k}a"].Empty() {
		t.Fatalf("torn at %v", list)
	}
}

func TestAGroupWithoutAQuorumOfOwners(t *testing.T) {
	x := newCluster(t)
	x.down(b)
	x.down(c)
	x.group(a, "OK OK", "set {k}a 1", "set {k}b 1")
	if h := x.stores[d].hints; h["{k}a"].Empty() || h["{k}b"].Empty() {
		t.Fatal("nobody keeps it for the others")
	}
	x.group(a, "1 1", "get {k}a", "get {k}b")
	if r := x.do(a, groupOp(nil, "setnx {k}c 1", "set {k}b 2")); r.Status != wire.NoReplicas {
		t.Fatalf("a conditional write among others: %+v", r)
	}
	x.machines[a].cfg.Strict = true
	x.expect(x.do(a, groupOp(nil, "set {k}a 2", "set {k}b 2")), wire.NoReplicas)
	x.machines[a].cfg.Strict = false
	x.group(a, "1 1", "get {k}a", "get {k}b")
}

func TestAGroupWithWatchedKeys(t *testing.T) {
	x := newCluster(t)
	marks := map[string][]byte{"{k}a": x.mark("{k}a"), "{k}b": x.mark("{k}b")}
	op := groupOp(marks, "incr {k}a", "incr {k}b")
	if got := replies(x.do(d, op)); got != "1 1" {
		t.Fatal(got)
	}
	if r := x.do(b, op); r.Status != wire.OK || r.Form != types.Null {
		t.Fatalf("%+v", r)
	}
	x.group(c, "1 1", "get {k}a", "get {k}b")
}

// Of two transactions that watch the same keys, on coordinators that do not see each other, at most one succeeds.
func TestOfTwoGroupsThatWatchTheSameKeysOneCommits(t *testing.T) {
	for _, first := range []int{a, b} {
		x := newCluster(t)
		x.group(a, "OK OK", "set {k}a 0", "set {k}b 0")
		x.wait(10)
		op := groupOp(map[string][]byte{"{k}a": x.mark("{k}a"), "{k}b": x.mark("{k}b")}, "incr {k}a", "incr {k}b")
		x.machines[a].Down(x.now, x.ids[b]) // c still sees both
		x.machines[b].Down(x.now, x.ids[a])
		x.held[[2]int{a, b}], x.held[[2]int{b, a}] = true, true
		x.giveUp()
		x.machines[first].Exec(x.now, 101, []wire.Op{op})
		x.machines[a+b-first].Exec(x.now, 102, []wire.Op{op})
		x.settle()
		x.wait(2000)
		done := 0
		for _, token := range []uint64{101, 102} {
			if r := x.done[token]; r.Status == wire.OK && r.Form == types.Raw {
				done++
			}
		}
		if done != 1 {
			t.Fatalf("%+v and %+v", x.done[101], x.done[102])
		}
	}
}

// Of two transactions that create the same keys, one is refused and withdraws what it wrote.
func TestOfTwoGroupsThatCreateTheSameKeysOneCommits(t *testing.T) {
	x := newCluster(t)
	x.machines[a].Down(x.now, x.ids[b])
	x.machines[b].Down(x.now, x.ids[a])
	x.held[[2]int{a, b}], x.held[[2]int{b, a}] = true, true
	x.giveUp()
	x.machines[a].Exec(x.now, 101, []wire.Op{groupOp(nil, "setnx {k}a one", "setnx {k}b one")})
	x.machines[b].Exec(x.now, 102, []wire.Op{groupOp(nil, "setnx {k}a two", "setnx {k}b two")})
	x.settle()
	x.wait(2000)
	one, two := replies(x.done[101]), replies(x.done[102])
	if one+two != "1 10 0" && one+two != "0 01 1" {
		t.Fatalf("%s and %s", one, two)
	}
	winner := map[bool]string{true: "one one", false: "two two"}[one == "1 1"]
	x.group(c, winner, "get {k}a", "get {k}b")
}

func TestAGroupIsReadWhereDisksAreFull(t *testing.T) {
	x := newCluster(t)
	x.held[[2]int{a, b}] = true
	x.begin(a, groupOp(nil, "set {k}a 1", "set {k}b 1"))
	x.wait(10)
	x.held[[2]int{a, b}] = false
	for i := range x.machines {
		x.fillUp(i, true, true)
	}
	for at := range x.machines {
		x.group(at, "1 1", "get {k}a", "get {k}b")
	}
	if len(x.stores[b].rows) > 0 {
		t.Fatal("something was written")
	}
}

func TestACorruptRowOfAGroup(t *testing.T) {
	x := newCluster(t)
	x.group(a, "OK OK", "set {k}a 1", "set {k}b 1")
	x.wait(10)
	x.stores[a].corrupted["{k}b"] = true
	x.group(a, "1 1", "get {k}a", "get {k}b")
	x.expect(x.do(a, groupOp(nil, "set {k}a 2", "get {k}b")), wire.Failed)
	x.group(c, "1 1", "get {k}a", "get {k}b")
}

// race starts one operation each on A and B at the same moment. A and B cannot reach each other, and C reaches both.
func (x *cluster) race(atA, atB wire.Op) (ofA, ofB wire.Result) {
	x.machines[a].Down(x.now, x.ids[b])
	x.machines[b].Down(x.now, x.ids[a])
	x.giveUp()
	x.machines[a].Exec(x.now, 1001, []wire.Op{atA})
	x.machines[b].Exec(x.now, 1002, []wire.Op{atB})
	x.settle()
	x.wait(2000)
	return x.done[1001], x.done[1002]
}

// The hash has as many versions after both as after one.
func TestOfTwoGroupsThatWatchAHashAndWriteDifferentFieldsOneCommits(t *testing.T) {
	x := newCluster(t)
	x.group(a, "2", "hset {k}a f 0 g 0")
	marks := map[string][]byte{"{k}a": x.mark("{k}a")}
	one, two := x.race(groupOp(marks, "hset {k}a f 1"), groupOp(marks, "hset {k}a g 1"))
	if (one.Form == types.Raw) == (two.Form == types.Raw) {
		t.Fatalf("%s and %s", replies(one), replies(two))
	}
}

// The script reads an undeclared key, but only when the lock is taken. No quorum was read for that key.
func TestARefusedScriptThatFindsMoreKeysIsWithdrawn(t *testing.T) {
	const lock = `if redis.call('setnx', KEYS[1], 'token') == 1 then return 1 end
		return redis.call('get', KEYS[1] .. ':holder')`
	x := newCluster(t)
	for _, m := range x.machines {
		m.Eval.runner.Rules.Scripts = &script.Evaluator{
			Compile: script.Compile, Limits: script.Limits{Steps: 1000, Bytes: 1 << 20},
		}
	}
	take := op("eval", lock, "1", "{k}a")
	take.Key, take.Slot = take.Args[2], ring.SlotOf(take.Args[2])
	one, two := x.race(take, take)
	x.expect(one, wire.OK)
	x.expect(two, wire.Uncertain)
	if n := x.stores[b].rows["{k}a"].LiveCount(x.now); n != 1 {
		t.Fatalf("%d values", n)
	}
}

// Each transaction writes a key that the other has only watched.
func TestWatchPreventsWriteSkew(t *testing.T) {
	x := newCluster(t)
	for _, m := range x.machines {
		m.cfg.Strict = true
	}
	x.group(a, "OK OK", "set {k}a 1", "set {k}b 1")
	marks := map[string][]byte{"{k}a": x.mark("{k}a"), "{k}b": x.mark("{k}b")}
	one, two := x.race(groupOp(marks, "set {k}a 0"), groupOp(marks, "set {k}b 0"))
	if one.Form == types.Raw && two.Form == types.Raw {
		t.Fatalf("%s and %s", replies(one), replies(two))
	}
}

// A write to a watched key by the same coordinator, during the vote, is ordered after the transaction.
func TestAWatchedKeyMayBeWrittenBehindAGroup(t *testing.T) {
	x := newCluster(t)
	x.group(a, "OK OK", "set {k}a 1", "set {k}b 1")
	x.machines[a].Exec(x.now, 1001, []wire.Op{groupOp(map[string][]byte{"{k}b": x.mark("{k}b")}, "set {k}a 0")})
	x.hand(a, b)
	x.hand(b, a)
	later := plainSet("2")
	later.Key = []byte("{k}b")
	x.expect(x.do(a, later), wire.OK)
	if got := replies(x.done[1001]); got != "OK" || x.machines[a].Stats.LostVotes > 0 {
		t.Fatalf("%s after %d lost votes", got, x.machines[a].Stats.LostVotes)
	}
}
