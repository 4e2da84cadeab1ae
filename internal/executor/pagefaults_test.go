package executor

import (
	"errors"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/process"
	"shoal/internal/transport/loop"
	"shoal/internal/wire"
)

func TestAnUnreadablePageAnswersTheClientsOfOtherLoops(t *testing.T) {
	own, other := new(entry), new(entry)
	other.mail.loop = loop.New(nil)
	x := &Executor{env: env{tasks: process.NewTasks(), board: &board{entries: []*entry{own, other}}, entry: own}}
	x.blocked.batches = &x.batches
	p := &part{home: 1, out: make([]wire.Result, 1)}
	x.batches.add(&batch{out: p.out, left: 1, part: p})

	x.guard(func() { panic(causal.PageFault{Err: errors.New("bad sector")}) })

	if returned := other.mail.takeReturned(nil); len(returned) != 1 || returned[0] != p {
		t.Errorf("the client's loop gets %d parts back", len(returned))
	}
	if !strings.HasPrefix(p.out[0].Err, "UNCERTAIN") {
		t.Errorf("the result is %+v", p.out[0])
	}
	if len(x.tasks.Failed()) == 0 {
		t.Error("the node does not stop")
	}
}
