//go:build cgo && linux

package main

// In a build with cgo, Pebble takes its block cache from malloc. glibc gives each thread an arena of its own, and a
// block freed in one is of no use to the others. Goroutines move between threads, so a cache of 8 MiB would occupy
// 50 MiB. The constructor runs before the Go runtime starts any thread.

/*
#include <malloc.h>
#ifdef M_ARENA_MAX
__attribute__((constructor)) static void shoal_use_one_arena(void) { mallopt(M_ARENA_MAX, 1); }
#endif
*/
import "C"
