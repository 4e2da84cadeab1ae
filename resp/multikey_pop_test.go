package resp

import "testing"

// The replies are those of a single Redis 7.4 server.
func TestMultiPopsTakeKeysOfSeveralSlots(t *testing.T) {
	const wrongType = "-WRONGTYPE Operation against a key holding the wrong kind of value"
	cases := []cmdCase{
		{"LMPOP 2 a b LEFT", "nil"}, {"ZMPOP 2 y z MIN", "nil"},
		{"RPUSH b 1 2 3", ":3"}, {"RPUSH c 4", ":1"}, {"ZADD z 1 m 2 n 3 o", ":3"},
		{"LMPOP 3 a b c RIGHT COUNT 2", `["b" ["3" "2"]]`},
		{"LMPOP 3 a z b LEFT", wrongType}, {"ZMPOP 2 b z MIN", wrongType},
		{"LMPOP 3 a b z LEFT COUNT 5", `["b" ["1"]]`}, {"LMPOP 3 a b c LEFT", `["c" ["4"]]`},
		{"ZMPOP 2 y z MAX COUNT 2", `["z" [["o" "3"] ["n" "2"]]]`}, {"ZMPOP 2 z y MIN", `["z" [["m" "1"]]]`},
		{"LMPOP 2 a b", "-ERR syntax error"}, {"LMPOP 2 a b MIN", "-ERR syntax error"},
		{"LMPOP 3 a b", "-ERR syntax error"}, {"ZMPOP 2 y z MIN COUNT 0", "-ERR count should be greater than 0"},
		{"ZMPOP 0 y z MIN", "-ERR numkeys should be greater than 0"},
	}
	for _, name := range []string{"pipeline", "MULTI"} {
		c := cmdConnect(t, newCmdBackend())
		for _, x := range cases {
			if got := callers[name](c, x.ask); got != x.want {
				t.Errorf("%s, %s: got %s, want %s", name, x.ask, got, x.want)
			}
		}
	}
	cmdConnect(t, newCmdBackend()).dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"RPUSH b 1 2", "+QUEUED"}, {"LMPOP 2 a b LEFT", "+QUEUED"}, {"LLEN b", "+QUEUED"},
		{"EXEC", `[:2 ["b" ["1"]] :1]`},
	})
}
