// Package released checks that no name which a release has offered ever disappears: subcommands, flags, settings,
// commands, INFO fields, metrics, keys of /status.json and HTTP routes.
//
// The directory testdata has one list per release, recorded from the real program. Release 0.1.0 is commit d751565,
// and 0.2.0 is a190762. The test builds the current program, records it in the same way, and compares.
//
//	go test ./test/released                  check the current program
//	go test ./test/released -update          add new names to the list of the current version
//	go test ./test/released -run TestRecord -program PATH -release 0.2.0
//	                                         record another build, such as one from git history
package released
