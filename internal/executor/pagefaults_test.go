package executor

import (
	"errors"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/process"
	"shoal/internal/transport/loop"
	"shoal/internal/types"
	"shoal/internal/wire"
)

func TestAnUnreadablePageAnswersTheClientsOfOtherLoops(t *testing.T) {
	own, other := new(entry), new(entry)
	other.mail.loop = loop.New(nil)
	x := &Executor{env: env{tasks: process.NewTasks(), board: &board{entries: []*entry{own, other}}, entry: own}}
	x.blocked.batches, x.store = &x.batches, newIdleExecutor(t).store
	p := &part{home: 1, out: make([]wire.Result, 1)}
	x.batches.add(&batch{out: p.out, left: 1, part: p, done: make(chan struct{}, 1)})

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

func TestATickThatMetAnUnreadablePageIsNeverWritten(t *testing.T) {
	x := newIdleExecutor(t)
	if err := x.store.Create(0); err != nil {
		t.Fatal(err)
	}
	before := x.store.LogPosition()

	x.tick(func(int64) {
		x.store.Mark(wire.Ref{Key: []byte("k")}, []causal.Dot{{Actor: 7, Seq: 1}})
		panic(causal.PageFault{Err: errors.New("bad sector")})
	})

	if err := x.store.Create(1); err == nil {
		t.Error("a later call ends the tick")
	}
	if err := x.store.Close(); err != nil {
		t.Error(err)
	}
	if after := x.store.LogPosition(); after != before {
		t.Errorf("the log has grown from record %d to %d", before, after)
	}
}

// failingAtAdmission returns an executor that meets an unreadable page when it admits a write.
func failingAtAdmission(t *testing.T) *Executor {
	x := newIdleExecutor(t)
	x.evictor.gate.Close(0, func([]byte) bool { panic(causal.PageFault{Err: errors.New("bad sector")}) })
	return x
}

func oneWrite() ([]wire.Op, []wire.Result) {
	op := wire.Op{Code: types.Named("set"), Key: []byte("k"), Args: [][]byte{[]byte("v")}}
	return []wire.Op{op}, make([]wire.Result, 1)
}

func wantUncertain(t *testing.T, r wire.Result) {
	t.Helper()
	if !strings.HasPrefix(r.Err, "UNCERTAIN") {
		t.Errorf("the result is %+v", r)
	}
}

func TestAnUnreadablePageAnswersTheClientThatIsBeingAdmitted(t *testing.T) {
	ops, out := oneWrite()
	failingAtAdmission(t).run(ops, out)
	wantUncertain(t, out[0])
}

func TestAnUnreadablePageResumesTheLoopsClientOnce(t *testing.T) {
	x, task := failingAtAdmission(t), new(loop.Conn)
	ops, out := oneWrite()
	if later := x.start(ops, out, task); !later {
		t.Error("the client continues at once")
	}
	if ended := x.batches.ended; len(ended) != 1 || ended[0].task != task {
		t.Error("the loop does not resume the client")
	}
	wantUncertain(t, out[0])
}

func TestAnUnreadablePageAnswersTheRestOfTheMail(t *testing.T) {
	x := failingAtAdmission(t)
	parts := []*part{{}, {}, {}}
	for _, p := range parts {
		p.ops, p.out = oneWrite()
	}
	x.entry.mail.post(func(m *mail) { m.parts = append(m.parts, parts...) })

	x.tick(x.readMail)

	if returned := x.entry.mail.takeReturned(nil); len(returned) != len(parts) {
		t.Errorf("the loop gets %d of %d parts back", len(returned), len(parts))
	}
	for _, p := range parts {
		wantUncertain(t, p.out[0])
	}
}

func TestAnUnreadablePageEndsTheTurnOfABlockedClient(t *testing.T) {
	x := newIdleExecutor(t)
	c := &blockedClient{running: true, turns: make(chan wire.Turn, 1)}
	x.batches.add(&batch{out: c.out[:], left: 1, blocked: c, done: make(chan struct{}, 1)})

	x.tick(func(int64) { panic(causal.PageFault{Err: errors.New("bad sector")}) })

	if len(c.turns) == 0 {
		t.Fatal("the client gets no result")
	}
	wantUncertain(t, (<-c.turns).Result)
}
