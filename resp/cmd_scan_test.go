package resp

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// scanAll follows the cursor to its end, and returns the sorted keys and the number of pages.
func (c *cmdClient) scanAll(options string) (keys []string, pages int) {
	c.t.Helper()
	for cursor := "0"; pages == 0 || cursor != "0"; pages++ {
		reply := strings.TrimSuffix(strings.TrimPrefix(c.ask("SCAN "+cursor+" "+options), "["), "]]")
		next, list, ok := strings.Cut(reply, " [")
		if !ok || pages > 1000 {
			c.t.Fatalf("SCAN %s %s: %s", cursor, options, reply)
		}
		cursor = strings.Trim(next, `"`)
		keys = append(keys, strings.Fields(strings.ReplaceAll(list, `"`, ""))...)
	}
	slices.Sort(keys)
	return keys, pages
}

func TestScanShowsEveryKeyOnce(t *testing.T) {
	b := newCmdBackend()
	var all []string
	for i := range 100 {
		all = append(all, fmt.Sprint("key:", i))
	}
	all = append(all, "unsure", "{tag}a", "{tag}b", "*")
	for _, key := range all {
		b.rows.set(key, "v")
	}
	slices.Sort(all)
	c := cmdConnect(t, b)
	for options, want := range map[string]int{
		"": 11, "COUNT 1": 104, "count 50": 3, "COUNT 999999999999": 1, "TYPE String MATCH *": 11,
	} {
		if keys, pages := c.scanAll(options); !slices.Equal(keys, all) || pages != want {
			t.Errorf("SCAN %s: %d keys in %d pages, want %d in %d", options, len(keys), pages, len(all), want)
		}
	}
	for options, want := range map[string]string{
		"MATCH key:1?":         "[key:10 key:11 key:12 key:13 key:14 key:15 key:16 key:17 key:18 key:19]",
		"MATCH KEY:*":          "[]",
		"TYPE hash":            "[]",
		"TYPE nosuch":          "[]",
		"MATCH {tag}* COUNT 5": "[{tag}a {tag}b]",
		`MATCH "\\*"`:          "[*]",
		"MATCH uns*":           "[unsure]",
		"MATCH a MATCH key:7":  "[key:7]",
	} {
		if keys, _ := c.scanAll(options); fmt.Sprint(keys) != want {
			t.Errorf("SCAN %s: %v, want %s", options, keys, want)
		}
	}
	if _, pages := c.scanAll("MATCH {tag}* COUNT 5"); pages != 1 {
		t.Errorf("%d pages for the keys of one slot", pages)
	}
	c.ask("HELLO 3")
	if keys, _ := c.scanAll("COUNT 7"); !slices.Equal(keys, all) {
		t.Errorf("RESP3: %d keys", len(keys))
	}
}

func TestScanErrors(t *testing.T) {
	b := newCmdBackend()
	c := cmdConnect(t, b)
	c.dialogue([]cmdCase{
		{"SCAN 0", `["0" []]`},
		{"SCAN", "-ERR wrong number of arguments for 'scan' command"},
		{"SCAN x", "-ERR invalid cursor"},
		{"SCAN 1x COUNT 0", "-ERR invalid cursor"},
		{"SCAN 9007199254740992", "-ERR invalid cursor"},
		{"SCAN 9007199254740991", `["0" []]`},
		{"SCAN 0 COUNT", "-ERR syntax error"},
		{"SCAN 0 COUNT 0", "-ERR syntax error"},
		{"SCAN 0 COUNT x", "-ERR value is not an integer or out of range"},
		{"SCAN 0 NOVALUES", "-ERR NOVALUES option can only be used in HSCAN"},
		{"SCAN 0 WHAT x", "-ERR syntax error"},
		{"KEYS", "-ERR wrong number of arguments for 'keys' command"},
		{"KEYS *", "[]"},
		{"RANDOMKEY", "nil"},
	})
	b.mu.Lock()
	b.fails["list"] = wire.Result{Status: wire.ClusterDown, Err: "why"}
	b.mu.Unlock()
	for _, command := range []string{"SCAN 0", "SCAN 0 MATCH {a}*", "KEYS *", "RANDOMKEY"} {
		if got := c.ask(command); got != "-CLUSTERDOWN why" {
			t.Errorf("%s: %s", command, got)
		}
	}
}

func TestKeysAndRandomKey(t *testing.T) {
	b := newCmdBackend()
	for _, key := range []string{"foo", "bar", "unsure"} {
		b.rows.set(key, "v")
	}
	c := cmdConnect(t, b)
	c.dialogue([]cmdCase{
		{"KEYS f*", `["foo"]`}, {"KEYS foo", `["foo"]`}, {"KEYS f", "[]"}, {"KEYS uns[a-z]re", `["unsure"]`},
	})
	if got := c.ask("KEYS *"); len(got) != len(`["foo" "bar" "unsure"]`) {
		t.Errorf("KEYS *: %s", got)
	}
	seen := map[string]bool{}
	for range 200 {
		seen[c.ask("RANDOMKEY")] = true
	}
	if len(seen) != 3 {
		t.Errorf("200 random keys: %v", seen)
	}
}

// emptySamples is a backend whose keys are too rare among its rows to be found by sampling.
type emptySamples struct{ Backend }

func (emptySamples) Sample(int) (Page, wire.Result) { return Page{}, wire.Result{} }

func TestRandomKeyFindsAKeyThatSamplesMiss(t *testing.T) {
	_, address := cmdServe(t, newCmdBackend(), func(o *Options) { o.Backend = emptySamples{o.Backend} })
	cmdDial(t, address).dialogue([]cmdCase{
		{"RANDOMKEY", "nil"}, {"SET rare 1", "+OK"}, {"RANDOMKEY", `"rare"`},
	})
}

func TestSlotOfAScanPattern(t *testing.T) {
	for pattern, key := range map[string]string{
		"foo": "foo", "{a}*": "{a}", "x{a}?[b]": "{a}", "{a*": "", "*{a}": "", "{}*": "", "f*": "", `{a\}b`: "",
	} {
		slot, ok := (&types.KeyScan{Pattern: []byte(pattern)}).Slot(0)
		if ok != (key != "") || ok && slot != ring.SlotOf([]byte(key)) {
			t.Errorf("%s: slot %d, %v", pattern, slot, ok)
		}
	}
}
