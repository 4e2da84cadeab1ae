package resp

import "testing"

// The replies are those of Redis 7.0.15.
func TestWatch(t *testing.T) {
	_, address := cmdServe(t, newCmdBackend())
	other := cmdDial(t, address)
	for name, lines := range map[string][]cmdCase{
		"unchanged": {
			{"SET a 1", "+OK"}, {"WATCH a a", "+OK"}, {"GET a", `"1"`}, {"MULTI", "+OK"}, {"GET a", "+QUEUED"},
			{"SET x 1", "+QUEUED"}, {"SET a 2", "+QUEUED"}, {"GET a", "+QUEUED"},
			{"EXEC", `["1" +OK +OK "2"]`}, {"MULTI", "+OK"}, {"SET a 3", "+QUEUED"}, {"EXEC", "[+OK]"},
		},
		"changed": {
			{"WATCH b", "+OK"}, {"SET b 1", "+OK"}, {"MULTI", "+OK"}, {"SET x 2", "+QUEUED"}, {"SET b 2", "+QUEUED"},
			{"EXEC", "nil"}, {"GET b", `"1"`},
			{"MULTI", "+OK"}, {"SET b 3", "+QUEUED"}, {"EXEC", "[+OK]"},
		},
		"only read": {
			{"WATCH c", "+OK"}, {"MULTI", "+OK"}, {"GET nosuch", "+QUEUED"}, {"EXEC", "[nil]"},
			{"WATCH c", "+OK"}, {"SET c 1", "+OK"}, {"MULTI", "+OK"}, {"GET nosuch", "+QUEUED"}, {"EXEC", "nil"},
		},
		"forgotten": {
			{"WATCH d", "+OK"}, {"SET d 1", "+OK"}, {"UNWATCH", "+OK"}, {"MULTI", "+OK"}, {"SET d 2", "+QUEUED"},
			{"EXEC", "[+OK]"},
			{"WATCH d", "+OK"}, {"SET d 1", "+OK"}, {"MULTI", "+OK"}, {"DISCARD", "+OK"}, {"MULTI", "+OK"},
			{"SET d 2", "+QUEUED"}, {"EXEC", "[+OK]"},
			{"WATCH d", "+OK"}, {"SET d 1", "+OK"}, {"RESET", "+RESET"}, {"MULTI", "+OK"}, {"SET d 2", "+QUEUED"},
			{"EXEC", "[+OK]"},
			{"WATCH d", "+OK"}, {"SET d 1", "+OK"}, {"MULTI", "+OK"},
			{"SET d", "-ERR wrong number of arguments for 'set' command"},
			{"EXEC", "-EXECABORT Transaction discarded because of previous errors."}, {"MULTI", "+OK"},
			{"SET d 2", "+QUEUED"}, {"EXEC", "[+OK]"},
		},
		"refused": {
			{"WATCH", "-ERR wrong number of arguments for 'watch' command"}, {"MULTI", "+OK"},
			{"WATCH e", "-ERR WATCH inside MULTI is not allowed"}, {"EXEC", "[]"},
		},
		"keys of one slot": {
			{"WATCH {h}1 {h}2", "+OK"}, {"MULTI", "+OK"}, {"SET {h}3 1", "+QUEUED"}, {"GET {h}1", "+QUEUED"},
			{"EXEC", "[+OK nil]"},
			{"WATCH {h}1 {h}2", "+OK"}, {"SET {h}2 1", "+OK"}, {"MULTI", "+OK"}, {"SET {h}3 2", "+QUEUED"},
			{"EXEC", "nil"}, {"GET {h}3", `"1"`},
		},
		"keys of several slots": {
			{"WATCH i", "+OK"}, {"WATCH j k", "+OK"}, {"MULTI", "+OK"}, {"SET l 1", "+QUEUED"}, {"GET i", "+QUEUED"},
			{"EXEC", "[+OK nil]"},
			{"WATCH i j k", "+OK"}, {"SET k 1", "+OK"}, {"MULTI", "+OK"}, {"SET i 2", "+QUEUED"},
			{"SET l 2", "+QUEUED"}, {"EXEC", "nil"}, {"MGET i l", `[nil "1"]`},
			{"WATCH i", "+OK"}, {"MULTI", "+OK"}, {`VSET i "" 1`, "+QUEUED"}, {"GET i", "+QUEUED"},
			{"FLUSHALL", "+QUEUED"}, {"DISCARD", "+OK"},
			{"WATCH i", "+OK"}, {"MULTI", "+OK"}, {`VDEL i ""`, "+QUEUED"}, {"GET i", "+QUEUED"}, {"EXEC", "[:0 nil]"},
		},
	} {
		t.Run(name, func(t *testing.T) { cmdDial(t, address).dialogue(lines) })
	}
	c := cmdDial(t, address)
	c.dialogue([]cmdCase{{"HELLO 3", c.ask("HELLO 3")}, {"WATCH g", "+OK"}})
	other.ask("SET g 1")
	c.dialogue([]cmdCase{{"MULTI", "+OK"}, {"SET g 2", "+QUEUED"}, {"EXEC", "nil"}, {"GET g", `"1"`}})
}

// The check of the watched key and its write are one operation even if a barrier follows, so no other write can come
// between them.
func TestAWatchedKeyIsCheckedWithItsWriteDespiteALaterBarrier(t *testing.T) {
	b := newCmdBackend()
	cmdConnect(t, b).dialogue([]cmdCase{
		{"WATCH k", "+OK"}, {"MULTI", "+OK"}, {"SET k 1", "+QUEUED"}, {"DBSIZE", "+QUEUED"}, {"EXEC", "[+OK :1]"},
	})
	if len(b.seen) != 2 {
		t.Errorf("%d operations for WATCH and EXEC", len(b.seen))
	}
}
