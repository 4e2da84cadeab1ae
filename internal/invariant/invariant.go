package invariant

// Enabled turns the assertions on. Only a TestMain sets it, before any test runs.
var Enabled bool

// Violation is the value with which a failed assertion panics: the rule that was broken. Code that recovers from panics
// in a simulator must pass it on.
type Violation string

func (v Violation) Error() string { return "invariant violated: " + string(v) }

// Check panics with a Violation unless a rule holds. It is not inlined, which keeps its panic out of the callers' code.
//
//go:noinline
func Check(holds bool, rule string) {
	if !holds {
		panic(Violation(rule))
	}
}
