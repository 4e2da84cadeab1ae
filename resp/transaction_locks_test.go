package resp

import (
	"testing"

	"shoal/internal/wire"
)

func TestOnlyTransactionsOverSeveralSlotsTakeLocks(t *testing.T) {
	b := newCmdBackend()
	b.fails["lock"] = wire.Result{Status: wire.TryAgain}
	const refused = "-TRYAGAIN Refused before anything was written, try again"
	cmdConnect(t, b).dialogue([]cmdCase{
		{"WATCH {a}1", "+OK"}, {"MULTI", "+OK"}, {"INCR a", "+QUEUED"}, {"INCR {a}2", "+QUEUED"}, {"EXEC", "[:1 :1]"},
		{"MULTI", "+OK"}, {"SELECT 1", "+QUEUED"}, {"MSET a 1 b 2", "+QUEUED"}, {"SELECT 0", "+QUEUED"},
		{"EXEC", "[+OK +OK +OK]"},
		{"MULTI", "+OK"}, {"INCR a", "+QUEUED"}, {"INCR b", "+QUEUED"}, {"EXEC", refused},
		{"WATCH b", "+OK"}, {"MULTI", "+OK"}, {"INCR a", "+QUEUED"}, {"EXEC", refused},
		{"MULTI", "+OK"}, {"RENAME a b", "+QUEUED"}, {"EXEC", refused},
		{"MULTI", "+OK"}, {"MOVE a 1", "+QUEUED"}, {"EXEC", refused},
		{"MGET a b", `["1" nil]`},
	})
}

func TestATransactionStoresThePayloadBeforeItPushesTheID(t *testing.T) {
	b := newCmdBackend()
	c := cmdConnect(t, b)
	c.dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"SADD queues q", "+QUEUED"}, {"HSET job data x", "+QUEUED"}, {"RPUSH q job", "+QUEUED"},
		{"LLEN q", "+QUEUED"}, {"EXEC", "[:1 :1 :1 :1]"},
	})
	if len(b.seen) != 3 || string(b.seen[0].Key) != "job" {
		t.Fatalf("%+v", b.seen)
	}
	for _, op := range b.seen {
		if op.Lock == 0 {
			t.Errorf("the operation on %s has no token", op.Key)
		}
	}
}

func TestATransactionPushesNoIDWhosePayloadIsNotConfirmed(t *testing.T) {
	const refused = "-NOREPLICAS Not enough good replicas to write."
	const skipped = "-ERR not applied, but other commands of the transaction may have been: TRYAGAIN " +
		"an earlier write of the transaction was not confirmed"
	for status, want := range map[wire.Status]string{
		wire.NoReplicas: "[" + refused + " " + refused + " nil]",
		wire.Uncertain:  "[-" + errOfResult(&wire.Result{Status: wire.Uncertain}) + " " + skipped + " nil]",
	} {
		b := newCmdBackend()
		b.fails["job"] = wire.Result{Status: status}
		cmdConnect(t, b).dialogue([]cmdCase{
			{"MULTI", "+OK"}, {"HSET job data x", "+QUEUED"}, {"RPUSH q job", "+QUEUED"}, {"GET other", "+QUEUED"},
			{"EXEC", want}, {"LLEN q", ":0"},
		})
	}
}

func TestATransactionPushesNoIDWhosePayloadIsNotConfirmedBeforeItIsSplit(t *testing.T) {
	const skipped = "-ERR not applied, but other commands of the transaction may have been: TRYAGAIN " +
		"an earlier write of the transaction was not confirmed"
	b := newCmdBackend()
	b.fails["job"] = wire.Result{Status: wire.Uncertain}
	uncertain := "-" + errOfResult(&wire.Result{Status: wire.Uncertain})
	cmdConnect(t, b).dialogue([]cmdCase{
		{"RPUSH deferred job", ":1"},
		{"MULTI", "+OK"}, {"HSET job data x", "+QUEUED"}, {"RPOPLPUSH deferred q", "+QUEUED"},
		{"SUNION a b", "+QUEUED"}, {"RPUSH q job", "+QUEUED"}, {"LLEN deferred", "+QUEUED"},
		{"EXEC", "[" + uncertain + " " + skipped + " [] " + skipped + " :1]"}, {"LLEN q", ":0"},
	})
}
