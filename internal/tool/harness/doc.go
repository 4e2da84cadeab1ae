// Package harness runs servers as child processes, and connects them through a proxy that can cut, delay or reset each
// direction of each link. It needs no privileges. shoal verify and test/chaos inject their faults with it.
//
// The proxy works only on Linux, where it can ask the kernel which process has dialed a connection.
package harness
