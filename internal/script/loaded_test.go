package script

import (
	"testing"

	"shoal/internal/types"
)

// countingLibrary returns a call that replies with the number of calls since its library was initialized.
func countingLibrary(t *testing.T, m *Machine, setup, body string) *Run {
	t.Helper()
	lib, err := m.Library([]byte("#!lua name=l\nlocal n, kept = 0, {} " + setup +
		" redis.register_function('f', function() n = n + 1 " + body + " return n end)"))
	if err != nil {
		t.Fatal(err)
	}
	return &Run{Library: lib, Function: "f", Limits: Limits{Steps: 1 << 20, Bytes: 64 << 20}}
}

func TestALibraryIsNotInitializedAgainForOthers(t *testing.T) {
	const garbage = "for i = 1, 17 do local s = ('x'):rep(2^20) end"
	for name, x := range map[string]struct{ setup, otherSetup, otherBody string }{
		"another library is aborted":             {otherBody: "while true do end"},
		"another library outgrows the limit":     {otherBody: "kept[n] = ('x'):rep(17 * 2^20)"},
		"initialization leaves garbage":          {setup: garbage, otherSetup: garbage},
		"initialization alone exceeds the limit": {setup: "kept[1] = ('x'):rep(17 * 2^20)"},
	} {
		m := NewMachine()
		run := countingLibrary(t, m, x.setup, "local _ = kept")
		m.Run(run)
		if x.otherSetup+x.otherBody != "" {
			m.Run(countingLibrary(t, m, x.otherSetup, x.otherBody))
		}
		if reply, _ := m.Run(run); reply.Int != 2 {
			t.Errorf("%s: the second call returns %+v", name, reply)
		}
	}
}

func TestAnAbortResetsTheVariablesOfItsLibrary(t *testing.T) {
	m := NewMachine()
	run := countingLibrary(t, m, "", "while n == 2 do end")
	m.Run(run)
	m.Run(run)
	if reply, _ := m.Run(run); reply.Int != 1 {
		t.Errorf("got %+v", reply)
	}
}

// Otherwise a slow initialization would abort the run, which would make the next one initialize the library again.
func TestALibraryIsInitializedBeforeTheTimeOfARunBegins(t *testing.T) {
	e := &Evaluator{Limits: Limits{Steps: 1 << 10, Bytes: 1 << 20}}
	e.Stop = func(r *Run) func() error {
		if e.Machine.libraries[r.Library] == nil {
			t.Error("the run begins before its library is initialized")
		}
		return nil
	}
	const code = "#!lua name=l\nredis.register_function('f', function() while true do end end)"
	for range 2 {
		s := &types.Space{Rules: new(types.Rules)}
		if reply := e.Call(s, bytesOf(code, "f", "0"), false); reply.Err != errText(errSteps) {
			t.Errorf("got %+v", reply)
		}
	}
}
