package commands

import (
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// scanInScript is SCAN cursor, called by a script. The cursor goes through a Lua number in both directions.
const scanInScript = `
	local page = redis.call('scan', tostring(tonumber(ARGV[1])))
	return {tostring(tonumber(page[1])), page[2]}`

// pagesOf follows a cursor to its end, and returns the number of keys of each page. command ends before the cursor.
func pagesOf(t *testing.T, c *redis.Client, command ...any) (sizes []int) {
	t.Helper()
	for cursor := any("0"); len(sizes) == 0 || cursor != "0"; {
		page := Do(t, c, append(command, cursor)...).([]any)
		if cursor, sizes = page[0], append(sizes, len(page[1].([]any))); len(sizes) > 1000 {
			t.Fatalf("%v does not end", command)
		}
	}
	return sizes
}

func TestScanDoesNotCountDeletedKeys(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, n3 := w.Three()
		n3.Stop() // tombstones stay while an owner is down
		for db := range 2 {
			c := n1.Client(Database(db))
			scans := [][]any{{"SCAN"}, {"EVAL", scanInScript, 0}}[:1+db]
			c.Del(Background, fill(t, c, 2000, "gone:%d", "v")...)
			fill(t, c, 1, "kept:%d", "v")
			for _, scan := range scans {
				if got := fmt.Sprint(pagesOf(t, c, scan...)); got != "[1]" {
					t.Errorf("%s in database %d: pages of %s keys, want [1]", scan[0], db, got)
				}
			}
			fill(t, c, 200, "kept:%d", "v")
			for _, scan := range scans {
				sizes, total := pagesOf(t, c, scan...), 0
				for i, n := range sizes {
					total += n
					if n >= 20 || n < 9 && i < len(sizes)-1 {
						t.Fatalf("%s in database %d: pages of %v keys, want about 10", scan[0], db, sizes)
					}
				}
				if total != 200 {
					t.Errorf("%s in database %d: %d keys, want 200", scan[0], db, total)
				}
			}
		}
	})
}

func TestOneScanCallSkipsABoundedNumberOfDeletedKeys(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, n3 := w.Three()
		n3.Stop()
		c := n1.Client(Database(1))
		fill(t, c, 20_000, "gone:%d", "v")
		Do(t, c, "FLUSHDB")
		if got := fmt.Sprint(pagesOf(t, c, "SCAN")); got != "[0 0]" {
			t.Errorf("pages of %s keys, want [0 0]", got)
		}
	})
}

// Lua prints a cursor of more than 14 digits with an exponent, and a client may pass that to SCAN.
func TestScanCursorsSurviveLuaNumbers(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		c := Clients(w.Three())[0]
		keys := fill(t, c, 300, "key:%d", "v")
		seen := map[string]int{}
		for cursor, calls := any("0"), 0; calls == 0 || cursor != "0" && calls < 1000; calls++ {
			page := Do(t, c, "SCAN", cursor).([]any)
			for _, key := range page[1].([]any) {
				seen[key.(string)]++
				if seen[key.(string)] > 1 {
					t.Fatalf("%s is returned again at cursor %s", key, cursor)
				}
			}
			cursor = Do(t, c, "EVAL", "return tostring(tonumber(ARGV[1]))", 0, page[0])
		}
		wantKeys(t, seen, keys)
	})
}
