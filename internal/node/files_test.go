package node

import "testing"

func TestFilesAreShared(t *testing.T) {
	for _, c := range []struct{ open, clients, tables int64 }{
		{129, 1, 74},
		{256, 128, 74},
		{1024, 528, 176},
		{4096, 2832, 944},
		{11320, 10000, 1000},
	} {
		kept, tables := reservedFiles(c.open)
		if c.open-kept != c.clients || tables != c.tables {
			t.Errorf("of %d files clients get %d and the sorted store %d, want %d and %d",
				c.open, c.open-kept, tables, c.clients, c.tables)
		}
	}
}

func TestTheSentinelPortHasAShareOfTheFiles(t *testing.T) {
	for _, c := range []struct{ open, clients, sentinel int64 }{
		{129, 1, 0},
		{1024, 396, 132},
		{11320, 7500, 2500},
		{20000, 10000, 8680},
		{1 << 20, 10000, 10000},
	} {
		w := World{OpenFiles: func(int64) int64 { return c.open }}
		sentinel := w.sentinelFiles(10000)
		if clients := w.fitClientsBeside(sentinel)(10000); clients != c.clients || sentinel != c.sentinel {
			t.Errorf("of %d files clients get %d and the Sentinel port %d, want %d and %d",
				c.open, clients, sentinel, c.clients, c.sentinel)
		}
	}
}
