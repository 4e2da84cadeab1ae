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
