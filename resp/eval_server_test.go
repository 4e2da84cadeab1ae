package resp

import (
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"shoal/internal/script"
)

// serveServerScripts connects to a server whose scripts can call its commands.
func serveServerScripts(t *testing.T) *cmdClient {
	b := scripted()
	var ticks atomic.Int64 // the clock advances whenever it is read
	s, address := cmdServe(t, b, func(o *Options) {
		o.Now = func() time.Time { return time.UnixMicro(1e15 + ticks.Add(1)) }
	})
	e := b.rows.space.Rules.Scripts.(*script.Evaluator)
	e.RulesOf, e.Server = s.ScriptRules, s.ForHurriedScripts(s.opts.Relay)
	return cmdDial(t, address)
}

// A script may call exactly the commands that lack Redis's noscript flag, apart from a few that explain why not.
func TestScriptsMayCallTheCommandsThatRedisAllows(t *testing.T) {
	text, err := os.ReadFile("testdata/redis-7.4-flags")
	if err != nil {
		t.Fatal(err)
	}
	explained := []string{
		"move", "cluster|addslots", "cluster|delslots", "cluster|forget", "cluster|meet", "cluster|setslot",
	}
	s, _ := cmdServe(t, scripted())
	have := ours()
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		name, noScript := fields[0], strings.Contains(fields[1], "noscript")
		var command [][]byte
		for word := range strings.SplitSeq(name, "|") {
			command = append(command, []byte(word))
		}
		cmd := have[name]
		if cmd != nil && cmd.Run == nil && cmd.Data == nil {
			continue // only its subcommands can be called
		}
		for cmd != nil && len(command) < max(cmd.Arity, -cmd.Arity) {
			command = append(command, []byte("1"))
		}
		// The ACL check comes after all others, so its error shows that the command would have run.
		commands := script.Commands{Server: s.ForScripts(), Forbids: func([][]byte, bool) string { return "allowed" }}
		var ok bool
		got := commands.Call(command).Err
		switch {
		case noScript:
			ok = strings.Contains(got, "not allowed from script") ||
				cmd == nil && strings.Contains(got, "not supported")
		case cmd == nil:
			ok = strings.Contains(got, unsupportedReason(name))
		case slices.Contains(explained, name):
			ok = strings.HasSuffix(got, "outside the script")
		default:
			ok = got == "ERR allowed"
		}
		if !ok || !commands.Knows(command) {
			t.Errorf("%s (flags %s) in a script: %s", name, fields[1], got)
		}
	}
}

// The handlers get a connection without a socket, which none of them may use.
func TestEveryServerCommandRunsInAScript(t *testing.T) {
	s, _ := cmdServe(t, scripted())
	server := s.ForScripts()
	for name, cmd := range ours() {
		var command [][]byte
		for word := range strings.SplitSeq(name, "|") {
			command = append(command, []byte(word))
		}
		for len(command) < max(cmd.Arity, -cmd.Arity) {
			command = append(command, []byte("1"))
		}
		d := server.Describe(command)
		lists, _, _ := new(script.Commands).Listing(command)
		if cmd.Data != nil || cmd.Run == nil || d.NoScript || d.Refusal != "" || lists || name == "pfselftest" ||
			slices.Contains([]string{"ping", "select", "publish", "spublish"}, name) {
			continue
		}
		if r := server.Run(command); r.Err != "" && !strings.HasPrefix(name, "command|getkeys") {
			t.Errorf("%s: %s", name, r.Err)
		}
	}
}

func TestServerCommandsInScripts(t *testing.T) {
	eval := func(text string) string { return "EVAL " + lua(text) + " 1 k" }
	serveServerScripts(t).wantPrefixes([]cmdCase{
		{eval(`return redis.call('info', 'server'):match('redis_version:([%d.]+)')`), `"7.4.1"`},
		{eval(`redis.setresp(3) return redis.call('info', 'server').verbatim_string.format`), `"txt"`},
		{eval(`return redis.call('command', 'getkeys', 'mset', 'a', 1, 'b', 2)`), `["a" "b"]`},
		{eval(`return redis.call('cluster', 'keyslot', 'foo')`), ":12182"},
		{eval(`local t = redis.call('time')[2] repeat until redis.call('time')[2] ~= t return 1`), ":1"},
		{eval(`redis.call('select', 2) return redis.call('get', 'a')`), "-ERR a script cannot use the keys of"},
		{eval(`return redis.call('lastsave') > 0`), ":1"},
		{eval(`return redis.call('pubsub', 'numsub', 'a')`), `["a" :0]`},
		{eval(`return redis.call('pubsub', 'channels', 'a', 'b')`), "-ERR unknown subcommand or wrong number"},
		{eval(`return redis.call('pubsub', 'nothing')`), "-ERR Unknown Redis command called from script"},
		{eval(`return redis.call('pubsub')`), "-ERR Wrong number of args"},
		{eval(`return redis.call('blmpop', 0, 1, KEYS[1], 'left')`), "nil"},
		{eval(`return redis.call('swapdb', 1, 2)`), "-ERR This Redis command is not allowed from script (SWAPDB"},
		{"ACL SETUSER u on nopass +@all -info ~*", "+OK"}, {"AUTH u x", "+OK"},
		{eval(`return redis.call('info', 'server')`), "-ERR ACL failure in script"},
		{eval(`return redis.acl_check_cmd('pubsub', 'numpat')`), ":1"},
	})
}
