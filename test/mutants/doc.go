// Package mutants plants the bugs that the simulator cannot, since they lie deep within a package or in the real store,
// or finds only once in a hundred thousand seeds.
// Each is a change of the source that the compiler alone is shown (go test -overlay), and a test that must fail by it:
//
//	go test ./test/mutants -plant -v
//
// Without -plant, which takes a compilation for each, it is only checked that all of them still fit the source.
package mutants
