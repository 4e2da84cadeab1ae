// Package smalldisk gives tests file systems in memory, which they can fill without harm to the machine.
//
// The file systems are mounted in a mount namespace of the test's own, so they end with it. A user other than root gets
// a user namespace too. It works only on Linux.
package smalldisk
