// Package storage tests the disks and the memory of a cluster: crashes, corruption, full disks, eviction and snapshots.
package storage
