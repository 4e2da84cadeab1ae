package resp

import (
	"io"
	"slices"
	"strings"
	"testing"

	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// strongLeader is a standalone cluster that notes how many operations each batch has.
type strongLeader struct {
	*remoteCoordinator
	batches []int
}

func newStrongLeader(t *testing.T) (*strongLeader, *cmdClient) {
	b := &strongLeader{remoteCoordinator: newRemoteCoordinator()}
	b.ring, b.rows.anySlot = b.ring.AllStrong(), true
	b.fails["lock"] = wire.Result{Status: wire.Failed, Err: "ERR a strong database has no locks"}
	_, address := cmdServe(t, b.cmdBackend, func(o *Options) {
		o.Backend = b
		inLoop(t, o)
	})
	return b, cmdDial(t, address)
}

func (b *strongLeader) Exec(ops []wire.Op, out []wire.Result) {
	b.mu.Lock()
	b.batches = append(b.batches, len(ops))
	b.mu.Unlock()
	b.remoteCoordinator.Exec(ops, out)
}

// pipeline sends commands at once, and checks their replies and the batches that they take.
func (b *strongLeader) pipeline(c *cmdClient, cases []cmdCase, batches ...int) {
	c.t.Helper()
	var lines strings.Builder
	for _, x := range cases {
		lines.WriteString(x.ask + "\r\n")
	}
	if _, err := io.WriteString(c.conn, lines.String()); err != nil {
		c.t.Fatal(err)
	}
	for _, x := range cases {
		if got := c.read(); got != x.want {
			c.t.Errorf("%s: got %s, want %s", x.ask, got, x.want)
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.Equal(b.batches, batches) {
		c.t.Errorf("the batches have %v operations, want %v", b.batches, batches)
	}
	b.batches = nil
}

func TestAPipelineOnAStrongDatabaseIsOneOrderedBatch(t *testing.T) {
	b, c := newStrongLeader(t)
	b.pipeline(c, []cmdCase{
		{"SET a 1", "+OK"}, {"INCR a", ":2"}, // one chain
		{"RPUSH q x", ":1"}, {"INCR a", ":3"}, {"RENAME a b", "+OK"}, {"MSET a 4 c 5", "+OK"},
		{`EVAL "return redis.call('incrby', 'c', redis.call('get', 'b'))" 0`, ":8"},
		{"MSET a 1 b", "-ERR wrong number of arguments for 'mset' command"},
		{"LMOVE q r LEFT LEFT", `"x"`}, {"MGET a b c q", `["4" "3" "8" nil]`}, {"DEL a a r", ":2"},
	}, 9)
}

func TestATransactionOnAStrongDatabaseIsOneOperation(t *testing.T) {
	b, c := newStrongLeader(t)
	b.pipeline(c, []cmdCase{{"WATCH a b", "+OK"}}, 2)
	cases := []cmdCase{{"MULTI", "+OK"}}
	for _, line := range []string{
		"SADD a 1", "PING", "SUNIONSTORE b a", "SELECT 0", "SET c v", "PUBLISH ch m", "FENCE c other", "DELIFEQ a v",
		"DELIFEQ c v", "VGET c", `EVAL "return redis.call('del', 'a', 'b')" 1 z`,
	} {
		cases = append(cases, cmdCase{line, "+QUEUED"})
	}
	b.pipeline(c, append(cases, cmdCase{"EXEC", "[:1 +PONG :1 +OK +OK :0 nil :0 :1 " +
		"-ERR 'vget' works on siblings, which a strong database does not have :2]"}), 1)
}

func TestAScriptThatTheLeaderLacksKeepsItsPlaceInThePipeline(t *testing.T) {
	b, c := newStrongLeader(t)
	call := "EVALSHA " + script.SHA(increment) + " 1 k"
	c.ask("SCRIPT LOAD " + lua(increment))
	b.pipeline(c, []cmdCase{{call, ":1"}, {call, ":2"}, {"GET k", `"2"`}}, 3)
	b.got(t, "text sha")
	b.cache.Forget()
	b.pipeline(c, []cmdCase{{"INCR k", ":3"}, {call, ":4"}}, 2, 1)
	b.got(t, "sha text")
}

func TestAScriptCannotReachAnotherDatabaseFromAStrongOne(t *testing.T) {
	_, c := newStrongLeader(t)
	c.wantPrefixes([]cmdCase{
		{"EVAL " + lua(`redis.call('select', 1) return redis.call('set', 'k', 1)`) + " 0",
			"-ERR a script cannot use the keys of another database"},
		{"SET " + lua(string(ring.InDatabase(1, []byte("k")))) + " 1", "-" + types.ErrForeignKey},
	})
}

func TestANodeCanPresentItselfAsASingleRedis(t *testing.T) {
	_, standalone := newStrongLeader(t)
	_, address := cmdServe(t, newRemoteCoordinator().cmdBackend, func(o *Options) { o.HideCluster = true })
	for _, c := range []*cmdClient{standalone, cmdDial(t, address)} {
		for _, line := range []string{"CLUSTER SLOTS", "CLUSTER INFO", "CLUSTER RESET", "ASKING"} {
			c.dialogue([]cmdCase{{line, "-" + errClusterDisabled}})
		}
		c.dialogue([]cmdCase{{"READONLY", "+OK"}, {"READWRITE", "+OK"}})
		c.dialogue([]cmdCase{
			{"CONFIG GET cluster-enabled", `["cluster-enabled" "no"]`}, {"CLUSTER REPAIR", ":2"},
			{"EVAL " + lua("#!lua flags=no-cluster\nreturn 1") + " 0", ":1"},
		})
		for line, want := range map[string]string{
			"INFO server": "redis_mode:standalone", "INFO cluster": "cluster_enabled:0", "HELLO": `"mode" "standalone"`,
		} {
			if got := c.ask(line); !strings.Contains(got, want) {
				t.Errorf("%s lacks %s: %s", line, want, got)
			}
		}
	}
}
