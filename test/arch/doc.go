// Package arch tests the project's architecture rules: which packages may import which, what pure packages must not
// use, and a few conventions that the compiler does not check. The rules are the tables at the top of rules_test.go.
// check_test.go finds violations, and self_test.go violates each rule once, on in-memory sources, to show that the
// checks can fail.
//
// Other style checks are left to gofmt, vet and staticcheck. Test files are exempt from the purity and import order
// rules. The checks see only this module's sources, so they would miss an impure third-party function; that is why the
// third-party packages that pure code may use are listed by name.
package arch
