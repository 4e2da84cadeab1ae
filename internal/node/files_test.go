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
