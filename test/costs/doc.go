// Package costs guards against creep: it counts what common commands cost three nodes together, and compares that with
// the figures in testdata/costs.txt.
//
//	go test ./test/costs                             check frames and bytes
//	go test ./test/costs -v -instructions            print all figures beside the recorded ones; needs valgrind
//	go test ./test/costs -v -instructions -update    record them
//	go test ./test/costs -v -only 'merging SET'      only the measurements that match; works with both flags
//
// Without -instructions, -update keeps the recorded instructions.
//
// Each measurement starts three whole nodes with default settings, on one processor, with disks in memory and in
// virtual time. One client sends pipelines at a fixed rate, so that timers and syncs have about the share that they
// have under load. The network passes on the bytes of one link at a time, and only while all goroutines wait. So frames
// and bytes are the same in every run, and the test fails if one differs from its record by more than 1%.
//
// Allocations and instructions are only printed: they include the Go runtime, which differs between releases and, a
// little, between runs. They leave out the kernel, the disk, the event loop and the garbage collector.
package costs
