package coord

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// together sends each command from its own client to a node, in one tick. It returns their results, and the number of
// operations that they became.
func (x *cluster) together(at int, c *Combiner, commands ...string) (results []wire.Result, operations int) {
	for i, command := range commands {
		words := strings.Fields(command)
		o := op(words[0], words[2:]...)
		o.Key = []byte(words[1])
		if !c.Add(uint64(i), []wire.Op{o}) {
			x.t.Fatalf("%s is not taken", command)
		}
	}
	token, ops := c.Batch()
	results = make([]wire.Result, len(commands))
	for i := len(ops) - 1; i >= 0; i-- { // results come in any order
		done := runner.Done{Token: token, Index: i, Result: x.do(at, ops[i])}
		c.Split(&done, func(client uint64, _ int, r wire.Result) { results[client] = r })
	}
	c.Reset()
	return results, len(ops)
}

func TestEachClientOfACombinedWriteGetsItsOwnReply(t *testing.T) {
	var combiner Combiner
	for _, at := range []int{a, b, d} {
		x := newCluster(t)
		for _, tick := range []struct {
			commands, replies string
			operations        int
		}{
			{"rpush k a, rpush {k}2 x, rpush k b c, rpush k d", "1, 1, 3, 4", 2},
			{"lpop k, rpop k, lpop k, lpop k -1, lpop k, lpop k", "a, d, b, ERR, c, 0", 2},
			{"sadd k m, sadd k m, sadd {k}2 m, sadd {k}2 n", "1, 0, WRONGTYPE, WRONGTYPE", 2},
			{"hincrby {k}4 f 2, hincrby {k}4 f 3, hincrby {k}4 g 1", "2, 5, 1", 1},
		} {
			results, operations := x.together(at, &combiner, strings.Split(tick.commands, ", ")...)
			var replies []string
			for _, r := range results {
				switch {
				case r.Err != "":
					replies = append(replies, strings.Fields(r.Err)[0])
				case len(r.Value) > 0:
					replies = append(replies, string(r.Value))
				default:
					replies = append(replies, fmt.Sprint(r.Int))
				}
			}
			if got := strings.Join(replies, ", "); got != tick.replies || operations != tick.operations {
				t.Errorf("at %d: %s: %s by %d operations", at, tick.commands, got, operations)
			}
		}
	}
	if len(combiner.all) != 1 {
		t.Errorf("memory for %d batches, which ran one after the other", len(combiner.all))
	}
}

func TestAClientsOwnChainOfOneCommandIsCombinedAndStaysInOnePiece(t *testing.T) {
	chain := func(commands ...string) wire.Op {
		var chain types.Chain
		for _, name := range commands {
			o := op(name, "v")
			chain.Add(o.Code, o.Args)
		}
		o := op("get")
		o.Code, o.Args = chain.Code, chain.Args
		return o
	}
	x, c := newCluster(t), new(Combiner)
	for i, o := range []wire.Op{chain("rpush", "rpush"), op("rpush", "v"), chain("rpush"), chain("rpush", "rpush")} {
		c.Add(uint64(i), []wire.Op{o})
	}
	token, ops := c.Batch()
	var lengths [4][]int64
	done := runner.Done{Token: token, Index: 0, Result: x.do(a, ops[0])}
	c.Split(&done, func(client uint64, _ int, r wire.Result) {
		if client == 1 {
			lengths[client] = []int64{r.Int}
		}
		for len(r.Value) > 0 {
			lengths[client] = append(lengths[client], r.CutReply().Int)
		}
	})
	if got := fmt.Sprint(lengths); got != "[[1 2] [3] [4] [5 6]]" || len(ops) != 1 {
		t.Errorf("%s by %d operations", got, len(ops))
	}
}

func TestLoneOperationsShareABatchAndStayApart(t *testing.T) {
	x, c := newCluster(t), new(Combiner)
	x.expect(x.do(a, op("set", "v")), wire.OK)
	results, operations := x.together(a, c, "get k", "strlen k", "get k", "append {k}2 abc")
	if operations != 4 || string(results[0].Value) != "v" || results[1].Int != 1 || results[3].Int != 3 {
		t.Errorf("%d operations: %+v", operations, results)
	}
	if c.Add(0, []wire.Op{op("get"), op("strlen")}) {
		t.Error("a pipeline, which is a batch already, was copied")
	}
	var mixed types.Chain
	for _, o := range []wire.Op{op("rpush", "v"), op("lpush", "v")} {
		mixed.Add(o.Code, o.Args)
	}
	for client := range uint64(2) {
		c.Add(client, []wire.Op{{Code: mixed.Code, Key: []byte("l"), Args: mixed.Args}})
	}
	if _, ops := c.Batch(); len(ops) != 2 {
		t.Error("chains of different commands were combined")
	}
}

func TestACombinerAllocatesNothingAfterABurst(t *testing.T) {
	c, ops := new(Combiner), []wire.Op{op("rpush", "v"), op("rpush", "w")}
	var tokens []uint64
	atOnce := func(batches int) {
		for tokens = tokens[:0]; len(tokens) < batches; {
			c.Add(1, ops)
			token, _ := c.Batch()
			tokens = append(tokens, token)
		}
		for _, token := range tokens {
			c.Split(&runner.Done{Token: token, Result: status(wire.NoReplicas)}, func(uint64, int, wire.Result) {})
		}
		c.Reset()
	}
	atOnce(3 * maxIdleBatches)
	if n := testing.AllocsPerRun(10, func() { atOnce(2) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestAllClientsOfACombinedWriteHearThatItWasRefused(t *testing.T) {
	x := newCluster(t)
	x.machines[a].cfg.Strict = true
	x.down(a)
	x.giveUp()
	results, _ := x.together(a, new(Combiner), "rpush k a", "rpush k b")
	for _, r := range results {
		x.expect(r, wire.NoReplicas)
	}
}

func TestOperationsThatAreNotCombined(t *testing.T) {
	var c Combiner
	tracked := op("rpush", "v")
	tracked.ClientID = 7
	large := op("rpush", strings.Repeat("v", maxCombinedBytes))
	if c.Add(1, []wire.Op{op("get"), plainSet("v"), op("hsetnx", "f", "v"), tracked, large, {Code: wire.OpFlush}}) {
		t.Error("a batch was taken of which nothing may be combined")
	}
	for i := range maxChainCommands + 1 {
		c.Add(uint64(i), []wire.Op{op("rpush", "v")})
	}
	if _, ops := c.Batch(); len(ops) != 2 {
		t.Errorf("%d operations for one command more than a chain takes", len(ops))
	}
}
