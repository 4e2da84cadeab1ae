package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode"

	"shoal/internal/conflict"
)

func arrayReply(elements ...string) string {
	return fmt.Sprintf("*%d\r\n%s", len(elements), strings.Join(elements, ""))
}

const hostileValue = "\x1b[2J\u009b\u202e"

// nodeWithConflict has one conflict, on the field f of the key k. Its second rival has the ID id2.
func nodeWithConflict(t *testing.T) string {
	rivals := arrayReply(
		arrayReply(bulkReply(hostileValue), bulkReply("id1"), ":2000\r\n", ":0\r\n"),
		arrayReply(bulkReply("\xff"), bulkReply("id2"), ":1000\r\n", ":0\r\n"))
	x := []string{bulkReply("field"), bulkReply("f"), rivals}
	return scriptedNode(t, map[string]string{
		"PING":                                "+PONG\r\n",
		"CONFLICTS SCAN 0 MATCH * COUNT 1000": arrayReply(bulkReply("7"), arrayReply()),
		"CONFLICTS SCAN 7 MATCH * COUNT 1000": arrayReply(bulkReply("0"),
			arrayReply(arrayReply(bulkReply("k"), arrayReply(bulkReply("field"))))),
		"CONFLICTS GET K":   arrayReply(bulkReply("ctx"), arrayReply(arrayReply(x...))),
		"CONFLICTS GET BAD": arrayReply(bulkReply("ctx"), arrayReply(":1\r\n")),
		"CONFLICTS LOG 20": arrayReply(arrayReply(":3000\r\n", ":0\r\n", bulkReply(hostileValue), x[0], x[1], x[2],
			bulkReply("n1"))),
		"CONFLICTS POLICIES": arrayReply(arrayReply(bulkReply(hostileValue), bulkReply("NEWEST")),
			arrayReply(bulkReply("cart:*"), bulkReply("FUNCTION"), bulkReply("longest"))),
		"CONFLICTS POLICY SET CART:* FUNCTION LONGEST": "+OK\r\n",
		"CONFLICTS POLICY DEL CART:*":                  ":1\r\n",
		"CONFLICTS POLICY DEL NONE":                    ":0\r\n",

		"CONFLICTS KEEP K CTX ID2":             ":1\r\n",
		"CONFLICTS KEEP K OLD ID2":             ":0\r\n",
		"CONFLICTS KEEP K CTX ID1 VALUE A\tB":  ":1\r\n",
		"CONFLICTS KEEP K CTX ID1 VALUE TYPED": ":1\r\n",
	})
}

func TestConflictsCommand(t *testing.T) {
	addr := nodeWithConflict(t)
	for _, test := range []struct{ args, input, want string }{
		{"--db 0", "", "0   field  k\n"},
		{"--db 0 --json", "", `"key": "k"`},
		{"--db 16", "", "--db must be from 0 to 15"},
		{"show k", "", `value    "\x1b[2J\u009b\u202e"                                  "\xff"`},
		{"show k", "", "Context: ctx"},
		{"show k --json", "", `"base64": "/w=="`},
		{"show bad", "", "has an unknown form"},
		{"log", "", `"\x1b[2J\u009b\u202e" (database 0): field conflict on f, found by n1`},
		{"log --json", "", `"key": "\u001b[2J\u009b\u202e"`},
		{"keep k id2", "", "Wrote the choice"},
		{"keep k id2 --context old", "", "nothing was written"},
		{"keep k 2", "", "Wrote the choice"},
		{"keep k 2 --context ctx", "", "Wrote the choice"},
		{"keep k 2 --context old", "", "has changed since that context"},
		{"keep k 3", "", "k has rivals 1 to 2"},
		{"policy", "", "FUNCTION longest\n"},
		{"policy set cart:* function longest", "", "Set the policy of cart:*."},
		{"policy del cart:*", "", "Deleted the policy"},
		{"policy del none", "", "no policy has the pattern none"},
		{"keep k id1 typed", "", "Wrote the choice"},
		{"keep k id1 --value-file -", "a\tb", "Wrote the choice"},
		{"resolve --db 0", "7\n2\ns\n", "Resolved 1 conflict."},
		{"resolve --db 0", "m\n\"a\\tb\"\nq\n", "Resolved 1 conflict."},
		{"resolve --db 0", "1\n", "Failed: unknown subcommand"},
	} {
		c := conflictsCommand()
		c.SetIn(strings.NewReader(test.input))
		out, err := runAgainst(c, addr, test.args)
		if !strings.Contains(fmt.Sprint(out, err), test.want) {
			t.Errorf("%s prints\n%s\nwith the error %v, want %s", test.args, out, err, test.want)
		}
		if strings.ContainsFunc(out, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }) {
			t.Errorf("%s prints a control character: %q", test.args, out)
		}
		if strings.HasSuffix(test.args, "--json") && !json.Valid([]byte(out)) {
			t.Errorf("%s prints invalid JSON: %s", test.args, out)
		}
	}
}

func TestRivalsWrapWithinTheTerminal(t *testing.T) {
	var out bytes.Buffer
	printRivals(&out, 0, "k", conflict.Conflict{Rivals: []conflict.Rival{
		{ID: "a", Value: []byte(strings.Repeat("魚", 20))}, {ID: "b", Value: []byte("x")}, {ID: "c", Deleted: true},
	}}, 70)
	want := `k (database 0): value conflict
rival    1 (reads show this one)       2
ID       a                             b
written  -                             -
value    魚魚魚魚魚魚魚魚魚魚魚魚魚魚  x
         魚魚魚魚魚魚

rival    3
ID       c
written  -
value    (deleted)

`
	if out.String() != want {
		t.Errorf("got\n%s", &out)
	}
}
