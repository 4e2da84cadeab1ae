package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The node refuses RING BACKED-UP, so only a backup that counts as good fails.
func TestABackupThatIsBehindOtherSitesIsNotAGoodOne(t *testing.T) {
	dir, year := t.TempDir(), 2000
	backUp := func(header string) (string, error) {
		if earlier, _ := os.ReadDir(dir); len(earlier) > 0 { // the next one may begin in the same millisecond
			year++
			last := filepath.Join(dir, earlier[len(earlier)-1].Name())
			if err := os.Rename(last, filepath.Join(dir, fmt.Sprint(year, "-01-01T00-00-00.000Z"))); err != nil {
				t.Fatal(err)
			}
		}
		return runAgainst(backupCommand(), scriptedNode(t, map[string]string{
			"SNAPSHOT INFO":   bulkReply(`{"id":"c","partitions":1,"nodes":1}`),
			"SNAPSHOT OPEN 0": bulkReply(header), "SNAPSHOT READ": "$-1\r\n", "FUNCTION LIST WITHCODE": "*0\r\n",
			"CONFLICTS POLICY LIST": "*0\r\n", "PING": "+PONG\r\n",
		}), dir+" --keep 1")
	}
	out, err := backUp(`{"partition":0,"node":"a"}`)
	if strings.Contains(out, "Warning") || err == nil || !strings.Contains(err.Error(), "has not recorded it") {
		t.Fatalf("a good backup: %q, %v", out, err)
	}
	for i := range 2 {
		out, err := backUp(`{"partition":0,"node":"a","behind_site":true}`)
		if err != nil || !strings.Contains(out, "Warning: 1 partition may lack writes of other sites") ||
			strings.Count(out, "Removed") != i {
			t.Fatalf("backup %d during a cut: %q, %v", i, out, err)
		}
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 2 {
		t.Errorf("%v are left: %v", left, err)
	}
}
