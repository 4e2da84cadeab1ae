package resp

import "testing"

func TestDebug(t *testing.T) {
	c := cmdConnect(t, scripted())
	c.dialogue([]cmdCase{
		{"DEBUG SLEEP 0", "-" + errDebug},
		{"CONFIG SET enable-debug-command maybe", "-ERR CONFIG SET failed (possibly related to argument " +
			"'enable-debug-command') - argument(s) must be one of the following: no, local, yes"},
		{"CONFIG SET enable-debug-command local", "+OK"},
		{"DEBUG SLEEP 0.001", "+OK"},
		{"DEBUG SLEEP soon", "-ERR value is not a valid float"},
		{"DEBUG ERROR MYERROR", "-MYERROR"},
		{"DEBUG LOG hello", "+OK"},
		{"DEBUG POPULATE 3", "+OK"}, {"GET key:2", `"value:2"`}, {"GET key:3", "nil"},
		{"SET few:0 kept", "+OK"}, {"DEBUG POPULATE 2 few 9", "+OK"}, {"GET few:0", `"kept"`},
		{"GET few:1", `"value:1\x00\x00"`},
		{"DEBUG CLOCK-OFFSET 99999999999999", "-ERR value is not an integer or out of range"},
		{"DEBUG POPULATE -1", "-ERR value is not an integer or out of range"},
		{"DEBUG OBJECT key:1", "+Value at:0x0 refcount:1 encoding:embstr serializedlength:19 lru:0 lru_seconds_idle:0"},
		{"DEBUG OBJECT nothing", "-ERR no such key"},
		{"DEBUG PROTOCOL bignum", `"1234567999999999999999999999999999999"`},
		{"DEBUG PROTOCOL push", "-ERR RESP2 is not supported by this command"},
		{"HELLO 3",
			`{"server"="redis" "version"="7.4.1" "proto"=:3 "id"=:1 "mode"="cluster" "role"="master" "modules"=[]}`},
		{"DEBUG PROTOCOL map", "{:0=#f :1=#t :2=#f}"},
	})
}
