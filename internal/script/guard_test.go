package script

import (
	"errors"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/ring"
)

// evaluateOnK runs a script on the empty key k, and reports whether it wrote.
func evaluateOnK(e *Evaluator, text string) (reply types.Reply, wrote bool) {
	e.Compile = Compile
	s := &types.Space{Rules: &types.Rules{Scripts: e}}
	s.Begin(ring.SlotOf([]byte("k")), types.Snapshot{Now: 1, Last: causal.Dot{Actor: 1}, Clock: new(causal.Clock)})
	s.Row = func([]byte) (causal.Row, bool) { return causal.Row{}, true }
	s.Run(types.Named("eval"), []byte("k"), [][]byte{[]byte(text), []byte("1"), []byte("k")})
	return s.Reply, len(s.Changes()) > 0
}

func TestStopIsCheckedAfterEachCommand(t *testing.T) {
	checks := 0
	e := &Evaluator{Limits: Limits{Steps: 1 << 30, Bytes: 1 << 20}, Stop: func(*Run) func() error {
		return func() error {
			checks++
			if checks == 3 {
				return errors.New("out of time")
			}
			return nil
		}
	}}
	reply, wrote := evaluateOnK(e, `for i = 1, 10 do redis.pcall('rpush', KEYS[1], i) end return 'done'`)
	if reply.Err != "ERR out of time" || wrote {
		t.Errorf("got %+v, wrote: %v", reply, wrote)
	}
}

func TestWritesCountTowardTheMemoryLimit(t *testing.T) {
	limits := Limits{Steps: 1 << 30, Bytes: 1 << 20}
	for _, text := range []string{
		`return redis.pcall('setrange', KEYS[1], 2000000, 'x')`,
		`for i = 1, 3000 do redis.call('set', '{k}' .. i, 1) end`,
	} {
		if reply, wrote := evaluateOnK(&Evaluator{Limits: limits}, text); reply.Err != errText(errBytes) || wrote {
			t.Errorf("%s: got %+v, wrote: %v", text, reply, wrote)
		}
		if reply, _ := evaluateOnK(&Evaluator{Limits: limits, Hurried: true}, text); reply.Err != types.ErrLongScript {
			t.Errorf("%s: a hurried run returns %+v", text, reply)
		}
	}
}

// Nodes run a script again when they see ErrLongScript, so a script that has written must not be able to return it.
func TestAScriptCannotImitateErrLongScript(t *testing.T) {
	e := &Evaluator{Limits: Limits{Steps: 1 << 30, Bytes: 1 << 20}, Hurried: true}
	reply, wrote := evaluateOnK(e, `redis.call('incr', KEYS[1]) return {err = "`+types.ErrLongScript+`"}`)
	if reply.Form != types.Error || reply.Err == types.ErrLongScript || !wrote {
		t.Errorf("got %+v, wrote: %v", reply, wrote)
	}
}
