package resp

import (
	"runtime"
	"strconv"
	"strings"
	"testing"

	"shoal/internal/catalog"
	"shoal/internal/script"
)

// lua is a script as one word of a command line.
func lua(text string) string { return strings.ReplaceAll(strconv.Quote(text), " ", `\x20`) }

// scripted is a backend whose one replica runs scripts.
func scripted() *cmdBackend {
	b := newCmdBackend()
	b.rows.call.Rules.Scripts = &script.Evaluator{
		Compile: catalog.NewScripts().Compile, Limits: script.Limits{Steps: 1 << 20, Bytes: 1 << 20},
	}
	return b
}

func TestScripts(t *testing.T) {
	c := cmdConnect(t, scripted())
	get, sha := lua(`return redis.call('get', KEYS[1])`), script.SHA(`return redis.call('get', KEYS[1])`)
	c.dialogue([]cmdCase{
		{"EVAL " + lua(`return {KEYS, ARGV}`) + " 1 k a b", `[["k"] ["a" "b"]]`},
		{"EVAL " + lua(`return redis.call('set', KEYS[1], ARGV[1])`) + " 1 k v", "+OK"},
		{"EVALSHA " + sha + " 1 k", "-NOSCRIPT No matching script. Please use EVAL."}, {"SCRIPT EXISTS " + sha, "[:0]"},
		{"EVAL " + get + " 1 k", `"v"`}, {"EVALSHA " + sha + " 1 k", `"v"`},
		{"EVALSHA " + strings.ToUpper(sha) + " 1 k", `"v"`}, {"EVALSHA_RO " + sha + " 1 k", `"v"`},
		{"SCRIPT EXISTS " + sha + " x", "[:1 :0]"}, {"SCRIPT FLUSH", "+OK"},
		{"EVALSHA " + sha + " 1 k", "-NOSCRIPT No matching script. Please use EVAL."},
		{"SCRIPT LOAD " + get, `"` + sha + `"`}, {"EVALSHA " + sha + " 1 k", `"v"`},
		{"SCRIPT SHOW " + sha, `"return redis.call('get', KEYS[1])"`},
		{"SCRIPT LOAD x", "-ERR Error compiling script (new function): user_script:1: '=' expected near '<eof>'"},
		{"EVAL " + lua(`return {err = 'over the limit'}`) + " 1 k", "-over the limit"},
		{"EVAL " + lua(`return redis.error_reply('E x')`) + " 0", "-E x"},
		{"SCRIPT KILL", "-NOTBUSY No scripts in execution right now."},
		{"SCRIPT FLUSH x", "-ERR SCRIPT FLUSH only support SYNC|ASYNC option"},
		{"SCRIPT DEBUG NO", "+OK"}, {"SCRIPT DEBUG YES", "-ERR there is no debugger for scripts"},

		{"EVAL " + get + " x", "-ERR value is not an integer or out of range"},
		{"EVAL " + get + " 2 k", "-ERR Number of keys can't be greater than number of args"},
		{"EVAL " + get + " -1 k", "-ERR Number of keys can't be negative"},
		{"EVAL " + get + " 2 a b", "-" + errCrossSlot}, {"EVAL " + get + " 2 {k}a {k}b", "nil"},
		{"COMMAND GETKEYS EVAL " + get + " 2 a b c", `["a" "b"]`},
	})
}

// A script that declares no keys is routed by the first key that it uses.
func TestScriptsWithoutDeclaredKeys(t *testing.T) {
	c := cmdConnect(t, scripted())
	c.dialogue([]cmdCase{
		{"EVAL " + lua(`return 1`) + " 0", ":1"}, {"SET k v", "+OK"},
		{"EVAL " + lua(`redis.call('ping') return redis.call('get', ARGV[1])`) + " 0 k", `"v"`},
		{"EVAL " + lua(`redis.call('set', 'a', 1) return redis.pcall('set', 'b', 1)`) + " 0", "-" + errCrossSlot},
		{"GET a", `"1"`}, {"GET b", "nil"},
		{"EVAL " + lua(`for i = 1, 100000 do end return redis.call('get', 'k')`) + " 0", `"v"`},
	})
}

func TestScriptsThatMayNotWrite(t *testing.T) {
	c := cmdConnect(t, scripted())
	set := `return redis.call('set', KEYS[1], 1)`
	c.dialogue([]cmdCase{
		{"EVAL_RO " + lua(`return redis.pcall('set', KEYS[1], 1)`) + " 1 k",
			"-ERR Write commands are not allowed from read-only scripts."},
		{"EVAL " + lua("#!lua flags=no-writes\nreturn redis.pcall('set', KEYS[1], 1)") + " 1 k",
			"-ERR Write commands are not allowed from read-only scripts."},
		{"EVAL_RO " + lua("#!lua\n"+set) + " 1 k", "-ERR Can not execute a script with write flag using *_ro command."},
		{"EVAL " + lua("#!lua flags=no-cluster\n"+set) + " 1 k",
			"-ERR Can not run script on cluster, 'no-cluster' flag is set."},
		{"GET k", "nil"}, {"EVAL " + lua("#!lua\n"+set) + " 1 k", "+OK"},
	})
}

// Redis keeps what a script wrote before its error. The search for a script's first key has a time limit.
func TestAFailedScriptKeepsItsWritesAndADryRunTimesOut(t *testing.T) {
	c := cmdConnect(t, scripted())
	c.dialogue([]cmdCase{
		{"EVAL " + lua(`redis.call('set', KEYS[1], 1) return redis.pcall('hget', KEYS[1], 'x')`) + " 1 k",
			"-WRONGTYPE Operation against a key holding the wrong kind of value"},
		{"GET k", `"1"`}, {"CONFIG SET lua-time-limit 30 script-time-limit 30", "+OK"},
	})
	if got := c.ask("EVAL " + lua(`while true do end`) + " 0"); got != "-ERR "+catalog.ErrScriptTime.Error() {
		t.Errorf("got %s", got)
	}
}

// The common scripts that release a lock run without the interpreter, and give the same replies as with it. An extra
// argument forces the interpreter. Scripts that only resemble them are interpreted.
func TestLockReleasesReplyLikeTheInterpreter(t *testing.T) {
	c := cmdConnect(t, scripted())
	const usual = "if redis.call('get',KEYS[1]) == ARGV[1] then return redis.call('del',KEYS[1]) else return 0 end"
	like := func(a, b string) string { return strings.Replace(usual, a, b, 1) }
	for text, releases := range map[string]bool{
		usual: true, "\n\n" + like("'get'", `"GET"`): true, like("else return 0 end", "end return 0"): true,
		"\nlocal token = redis.call('get', KEYS[1])\nif not token or token ~= ARGV[1] then return 0 end\n" +
			"redis.call('del', KEYS[1]) return 1": true,
		like("==", "~="): false, like("0", "-1"): false, like("'del'", "'ttl'"): false, like("'get'", "' get'"): false,
		"--" + usual: false,
	} {
		p, err := script.Compile([]byte(text))
		if err != nil || p.Releases() != releases {
			t.Fatalf("%s: want %v (%v)", text, releases, err)
		}
		c.ask("SCRIPT LOAD " + lua(text))
		for _, before := range []string{"PING", "SET k 1", "SET k 2", "INCR k", "SADD k 1"} {
			after := func(call string) string {
				c.ask("DEL k")
				c.ask(before)
				return c.ask(call) + c.ask("EXISTS k")
			}
			want := after("EVALSHA " + p.SHA + " 1 k 1 more")
			for _, call := range []string{"EVALSHA " + p.SHA, "EVAL " + lua(text)} {
				if got := after(call + " 1 k 1"); got != want {
					t.Errorf("%s after %s: %s, want %s", text, before, got, want)
				}
			}
		}
	}
}

// If the settings ask for it, clients get BUSY during a slow script, with the name of the command that ends it.
func TestClientsGetBusyBeforeTheScriptTimeLimit(t *testing.T) {
	_, address := cmdServe(t, scripted())
	c, other := cmdDial(t, address), cmdDial(t, address)
	c.dialogue([]cmdCase{{"CONFIG SET busy-reply-threshold 1", "+OK"},
		{"FUNCTION LOAD " + lua("#!lua name=l\nredis.register_function('f', function() while true do end end)"),
			`"l"`}})
	for _, x := range []struct{ call, busy, wrong, right string }{
		{"EVAL " + lua(`while true do end`) + " 0", errBusyScript, "FUNCTION KILL", "SCRIPT KILL"},
		{"FCALL f 0", errBusyFunction, "SCRIPT KILL", "FUNCTION KILL"},
	} {
		done := make(chan string, 1)
		go func() { done <- c.ask(x.call) }()
		for len(done) == 0 && other.ask("PING") == "+PONG" {
			runtime.Gosched()
		}
		other.dialogue([]cmdCase{{"GET k", "-" + x.busy}, {"MULTI", "+OK"},
			{"EXEC", "-EXECABORT Transaction discarded because of: " + x.busy},
			{x.wrong, "-" + x.busy}, {x.right, "+OK"}})
		if got := <-done; !strings.Contains(got, "killed by user") {
			t.Errorf("%s answers %s", x.call, got)
		}
		other.dialogue([]cmdCase{{"PING", "+PONG"}})
	}
}

// However many scripts run for a long time before they use a key, half of the processors are left to other clients.
func TestLongScriptsTakeTurns(t *testing.T) {
	s, address := cmdServe(t, scripted())
	known, other := s.opts.Scripts, cmdDial(t, address)
	const scripts = 5
	ended := make(chan string, scripts)
	for range scripts {
		c := cmdDial(t, address)
		go func() { ended <- c.ask("EVAL " + lua(`while true do end`) + " 0") }()
	}
	for left := scripts; left > 0; {
		if n := known.Running(); n > cap(s.machines.turns) {
			t.Fatalf("%d scripts run on %d processors", n, runtime.GOMAXPROCS(0))
		}
		other.ask("SCRIPT KILL")
		select {
		case got := <-ended:
			left--
			if got != "-ERR "+catalog.ErrScriptKilled.Error() {
				t.Errorf("got %s", got)
			}
		default:
		}
	}
}

func TestScriptsInTransactions(t *testing.T) {
	b := scripted()
	c := cmdConnect(t, b)
	incr := lua(`return redis.call('incr', KEYS[1])`)
	c.dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"SET k 1", "+QUEUED"}, {"EVAL " + incr + " 1 k", "+QUEUED"},
		{"EVALSHA " + strings.Repeat("0", 40) + " 1 k", "+QUEUED"}, {"GET k", "+QUEUED"},
		{"EXEC", `[+OK :2 -NOSCRIPT No matching script. Please use EVAL. "2"]`},
	})
	if len(b.seen) != 1 {
		t.Errorf("%d operations", len(b.seen))
	}
}
