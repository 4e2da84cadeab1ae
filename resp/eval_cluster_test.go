package resp

import (
	"strings"
	"testing"
)

func TestAScriptThatListsDatabase0CanBeStopped(t *testing.T) {
	_, address := cmdServe(t, scripted())
	c, other := cmdDial(t, address), cmdDial(t, address)
	flush := "EVAL " + lua(`for _, key in ipairs(redis.call('keys', 'k*')) do redis.call('del', key) end
		while true do redis.pcall('dbsize') end`) + " 0"
	const notice = " (the keys that the script has deleted stay deleted)"

	c.dialogue([]cmdCase{{"MSET k1 v k2 v", "+OK"}})
	done := make(chan string, 1)
	go func() { done <- c.ask(flush) }()
	for len(done) == 0 && other.ask("EXISTS k1 k2") != ":0" {
	}
	other.dialogue([]cmdCase{{"SCRIPT KILL", "+OK"}})
	if got := <-done; got != "-ERR Script killed by user with SCRIPT KILL..."+notice {
		t.Errorf("after SCRIPT KILL, got %s", got)
	}

	c.dialogue([]cmdCase{{"CONFIG SET script-time-limit 1 lua-time-limit 0", "+OK"}})
	if got := c.ask(flush); !strings.HasPrefix(got, "-ERR the script exceeded script-time-limit") {
		t.Errorf("at the time limit, got %s", got)
	}
}

func TestADryRunSurvivesACommandWithoutItsKeys(t *testing.T) {
	cmdConnect(t, scripted()).wantPrefixes([]cmdCase{
		{"EVAL " + lua(`return redis.call(unpack(ARGV))`) + " 0 sintercard 2 a", "-ERR Number of keys can't be"},
	})
}

func TestAScriptThatSurvivesAFailedListingStaysAtomic(t *testing.T) {
	c := cmdConnect(t, scripted())
	for _, listing := range []string{`'randomkey'`, `'dbsize'`, `'keys', '*'`, `'scan', 0`, `'flushdb'`, `'flushall'`} {
		try := `redis.pcall(` + listing + `) `
		body := try + `redis.call('del', 'x') return redis.call('incr', 'x')`
		library := "#!lua name=l\nredis.register_function('f', function() " + body + " end)"
		c.dialogue([]cmdCase{
			{"SET other v", "+OK"},
			{"EVAL " + lua(try+`return redis.call('set', 'x', 5)`) + " 0", "+OK"},
			{"EVAL " + lua(`pcall(redis.call, `+listing+`) return redis.call('incr', KEYS[1])`) + " 1 x", ":6"},
			{"EVAL " + lua(body) + " 0", ":1"},
			{"FUNCTION LOAD REPLACE " + lua(library), `"l"`}, {"FCALL f 0", ":1"},
			{"MULTI", "+OK"}, {"EVAL " + lua(try+`return redis.call('del', 'x')`) + " 0", "+QUEUED"}, {"EXEC", "[:1]"},
			{"GET other", `"v"`},
		})
	}
	// These need the list, so they run on the cluster.
	c.dialogue([]cmdCase{
		{"EVAL " + lua(`return redis.pcall('randomkey')`) + " 0", `"other"`},
		{"EVAL " + lua(`local n repeat n = redis.pcall('dbsize') until n == 1 return n`) + " 0", ":1"},
		{"EVAL " + lua(`for _, k in ipairs(redis.pcall('keys', '*')) do redis.call('del', k) end`) + " 0", "nil"},
		{"DBSIZE", ":0"},
	})
}
