package resp

import "testing"

// CONFIG says up to which size a collection counts as small, for the clients of this node. Replies are those of Redis
// 7.0.15.
func TestEncodingsFollowTheConfiguration(t *testing.T) {
	cmdConnect(t, newCmdBackend()).dialogue([]cmdCase{
		{"HSET h a 1 b 2", ":2"}, {"SADD s 1 2", ":2"}, {"SADD t a", ":1"}, {"ZADD z 1 a", ":1"},
		{"OBJECT ENCODING h", `"listpack"`}, {"OBJECT ENCODING s", `"intset"`}, {"OBJECT ENCODING t", `"hashtable"`},
		{"OBJECT ENCODING z", `"listpack"`},
		{"CONFIG SET hash-max-ziplist-entries 1 set-max-intset-entries 1 zset-max-listpack-value 0", "+OK"},
		{"CONFIG GET hash-max-listpack-entries", `["hash-max-listpack-entries" "1"]`},
		{"OBJECT ENCODING h", `"hashtable"`}, {"OBJECT ENCODING s", `"hashtable"`}, {"OBJECT ENCODING z", `"skiplist"`},
		{"OBJECT ENCODING none", "nil"},
	})
}
