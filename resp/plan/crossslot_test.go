package plan

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// The results that a test gives to a step, by name.
var stepResults = map[string]wire.Result{
	"ok": {Form: types.OK}, "nil": {}, "0": {Form: types.Int}, "1": {Form: types.Int, Int: 1},
	"found":   {Form: types.Bulk, Value: []byte("\x04markjob")},
	"refused": {Status: wire.NoReplicas}, "unknown": {Status: wire.Uncertain},
	"wrongtype": {Status: wire.Failed, Err: "WRONGTYPE"},
}

// runSteps answers each step with the next group of results. It returns the steps' operations and the reply.
func runSteps(t *testing.T, command, results string) (sent string, reply wire.Result) {
	call := bytes.Fields([]byte(command))
	steps, errText := NewCrossSlot(types.Named(string(call[0])).Command(), call)
	if errText != "" {
		return "", wire.Result{Status: wire.Failed, Err: errText}
	}
	var names []string
	ops, reply := steps.Next(nil)
	for group := range strings.SplitSeq(results, "; ") {
		var res []wire.Result
		for i, name := range strings.Fields(group) {
			res = append(res, stepResults[name])
			names = append(names, ops[i].Code.Command().Name+" "+string(ops[i].Key))
		}
		if len(res) != len(ops) {
			t.Fatalf("%s: %d operations for the results %q", command, len(ops), group)
		}
		ops, reply = steps.Next(res)
	}
	if len(ops) > 0 {
		t.Fatalf("%s: it continues after %s", command, results)
	}
	return strings.Join(names, ", "), reply
}

func TestStepsAcrossSlots(t *testing.T) {
	const moved, removedAgain = "move-read a, lpush b, move-remove a", ", move-remove a"
	const checked, written = "exists a, exists b", "exists a, exists b, msetnx a, msetnx b"
	job := wire.Result{Form: types.Bulk, Value: []byte("job")}
	for _, x := range []struct {
		command, results, sent string
		reply                  wire.Result
	}{
		{"rpoplpush a b", "found; 1; 1", moved, job},
		{"blmove a b left right 0", "found; 1; 1", "move-read a, rpush b, move-remove a", job},
		{"rpoplpush a b", "nil", "move-read a", stepResults["nil"]},
		{"rpoplpush a b", "wrongtype", "move-read a", stepResults["wrongtype"]},
		{"rpoplpush a b", "found; wrongtype", "move-read a, lpush b", stepResults["wrongtype"]},
		{"rpoplpush a b", "found; refused", "move-read a, lpush b", stepResults["refused"]},
		{"rpoplpush a b", "found; unknown", "move-read a, lpush b", stepResults["unknown"]},
		{"rpoplpush a b", "found; 1; unknown; 1", moved + removedAgain, job},
		{"rpoplpush a b", "found; 1; 0", moved, uncertain(errTaken)},
		{"rpoplpush a b", "found; 1; refused; refused; refused", moved + removedAgain + removedAgain,
			uncertain(errDuplicated)},
		{"rpoplpush a b", "unknown", "move-read a",
			wire.Result{Status: wire.TryAgain, Err: "the coordinator of the source key did not answer"}},
		{"lmove a b up left", "", "", wire.Result{Status: wire.Failed, Err: "ERR syntax error"}},
		{"brpoplpush a b -1", "", "", wire.Result{Status: wire.Failed, Err: "ERR timeout is negative"}},
		{"smove a b m", "found; ok; 1", "move-read a, move-add b, move-remove a", stepResults["1"]},
		{"smove a b m", "nil", "move-read a", stepResults["0"]},
		{"smove a b m", "0; 1", "move-read a, scard b", stepResults["0"]},
		{"smove a b m", "0; wrongtype", "move-read a, scard b", stepResults["wrongtype"]},
		{"msetnx a 1 b 2 a 3", "0 0; 1 1", written, stepResults["1"]},
		{"msetex 2 a 1 b 2 ex 10", "1 1", "msetex a, msetex b", stepResults["1"]},
		{"msetex 2 a 1 b 2 ex 10", "1 refused", "msetex a, msetex b", uncertain(errPartlySet)},
		{"msetex 2 a 1 b 2 nx", "0 1", checked, stepResults["0"]},
		{"msetex 2 a 1 b 2 xx", "0 1", checked, stepResults["0"]},
		{"msetex 2 a 1 b 2 xx", "1 1; 1 1", checked + ", msetex a, msetex b", stepResults["1"]},
		{"msetex 2 a 1 b 2 ex", "", "", wire.Result{Status: wire.Failed, Err: "ERR syntax error"}},
		{"msetnx a 1 b 2", "refused 1", checked, stepResults["0"]},
		{"msetnx a 1 b 2", "refused 0", checked, stepResults["refused"]},
		{"msetnx a 1 b 2", "0 0; 0 0", written, stepResults["0"]},
		{"msetnx a 1 b 2", "0 0; refused refused", written, stepResults["refused"]},
		{"msetnx a 1 b 2", "0 0; 1 refused", written, uncertain(errPartlySet)},
		{"msetnx a 1 b 2", "0 0; 0 1", written, uncertain(errPartlySet)},
		{"msetnx a 1 b 2", "0 0; refused unknown", written, uncertain(errPartlySet)},
	} {
		sent, reply := runSteps(t, x.command, x.results)
		if sent != x.sent || fmt.Sprint(reply) != fmt.Sprint(x.reply) {
			t.Errorf("%s with %s: sent %q and replied %+v, want %q and %+v",
				x.command, x.results, sent, reply, x.sent, x.reply)
		}
	}
}
