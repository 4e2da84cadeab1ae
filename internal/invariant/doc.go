// Package invariant asserts the invariants of the protocols while they run in a simulator. An assertion fails at the
// statement that breaks a rule, whereas a simulator's own checks see the damage later, if at all.
//
//	if invariant.Enabled {
//		invariant.Check(index <= d.state.index, "only applied entries are dropped")
//	}
//
// Always write the guard, so that the program evaluates no condition. A condition must change nothing, and must hold
// under every fault that the protocol tolerates. Bad input and corrupt data are errors to handle, not violations. An
// assertion can keep a small function from being inlined, so on a hot path it belongs in the caller.
//
// A test package sets Enabled in its TestMain; a build tag would leave assertions off under a plain go test. They make
// the simulators take about 5% longer. A failed one panics with a Violation, also while a command runs: the simulators
// do not contain a command's panic, and the Lua interpreter passes a violation on.
package invariant
