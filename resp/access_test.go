package resp

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"shoal/internal/script"
)

// testdata/redis-7.4-flags has one line for each command and subcommand in the reply of redis-server 7.4 to
// COMMAND: its name, flags and ACL categories.
func TestFlagsAndCategoriesMatchRedis(t *testing.T) {
	text, err := os.ReadFile("testdata/redis-7.4-flags")
	if err != nil {
		t.Fatal(err)
	}
	differences := map[string]string{
		"client|reply": "noscript,loading,stale,no_multi slow,connection", // it would corrupt the reply of EXEC
		"wait":         "- slow,connection",                               // it never blocks
		// A node that is loading has no ring map to describe.
		"cluster|slots": "stale slow", "cluster|shards": "stale slow",
	}
	join := func(words []string) string { return cmp.Or(strings.Join(words, ","), "-") }
	have, unsupported := ours(), map[string][]string{}
	for _, c := range unsupportedCommands {
		unsupported[c.name] = c.categories
		if have[c.name] != nil {
			t.Errorf("%s is implemented, but listed as unsupported", c.name)
		}
	}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if here, differs := differences[words[0]]; differs {
			words = append(words[:1], strings.Fields(here)...)
		}
		name, flags, categories := words[0], words[1], unsupported[words[0]]
		if c := have[name]; c != nil {
			categories = c.Categories
			if join(c.flagList()) != flags {
				t.Errorf("%s has the flags %s, want %s", name, join(c.flagList()), flags)
			}
		}
		if join(categories) != words[2] {
			t.Errorf("%s is in the categories %s, want %s", name, join(categories), words[2])
		}
	}
}

// serveScripts starts a server whose backend checks scripts as a node's coordinator does.
func serveScripts(t *testing.T, changes ...func(*Options)) (address string) {
	b := scripted()
	s, address := cmdServe(t, b, changes...)
	e := b.rows.space.Rules.Scripts.(*script.Evaluator)
	e.RulesOf, e.BuiltinName = s.ScriptRules, s.Commands().BuiltinName
	return address
}

// wantPrefixes is dialogue for replies of which only the beginning matters.
func (c *cmdClient) wantPrefixes(cases []cmdCase) {
	c.t.Helper()
	for _, x := range cases {
		if got := c.ask(x.ask); !strings.HasPrefix(got, x.want) {
			c.t.Errorf("%s\n got %s\nwant %s...", x.ask, got, x.want)
		}
	}
}

// slowLoop makes a script too long for a coordinator, so that it runs on copies of its keys.
const slowLoop = "for i = 1, 200000 do end "

func TestKeyPatternsCannotBeBypassed(t *testing.T) {
	address := serveScripts(t)
	admin, c := cmdDial(t, address), cmdDial(t, address)
	admin.dialogue([]cmdCase{
		{"ACL SETUSER app on >pw ~{t}app* ~STORE ~ALPHA +@all", "+OK"}, {`ACL SETUSER "" on >pw ~{t}app* +@all`, "+OK"},
		{"RPUSH {t}app 1", ":1"}, {"SET {t}secret:1 hidden", "+OK"},
	})
	sort := func(prefix, options string) string {
		return "EVAL " + lua(prefix+"return redis.call('sort', KEYS[1], "+options+")") + " 1 {t}app"
	}
	const noKey = "-NOPERM No permissions to access a key"
	c.wantPrefixes([]cmdCase{
		{"AUTH app pw", "+OK"},
		{sort("", "'desc'"), `["1"]`},
		{sort("", "'get', '{t}secret:*'"), "-ERR GET option of SORT denied"},
		{sort("", "'by', '{t}secret:*'"), "-ERR BY option of SORT denied"},
		{sort(slowLoop, "'get', '{t}secret:*'"), "-ERR GET option of SORT denied"},
		{"EVAL_RO " + lua("return redis.call('sort_ro', KEYS[1], 'get', '{t}secret:*')") + " 1 {t}app",
			"-ERR GET option of SORT denied"},
		// The argument of BY is not an option.
		{"SORT {t}app BY store STORE {t}secret:1", noKey},
		{"SORT {t}app STORE {t}secret:1 BY store ALPHA", noKey},
		// The empty name is not the absence of a user.
		{`AUTH "" pw`, "+OK"},
		{"EVAL " + lua("return redis.call('get', '{t}secret:1')") + " 1 {t}app", "-ERR ACL failure in script"},
	})

	admin.dialogue([]cmdCase{{"ACL SETUSER app allkeys", "+OK"}})
	c.wantPrefixes([]cmdCase{
		{"AUTH app pw", "+OK"}, {sort("", "'get', '{t}secret:*'"), `["hidden"]`},
		{"MULTI", "+OK"}, {"SORT {t}app GET {t}secret:*", "+QUEUED"},
	})
	admin.dialogue([]cmdCase{{"ACL SETUSER app resetkeys ~{t}app*", "+OK"}})
	c.wantPrefixes([]cmdCase{
		{"EXEC", "[-ERR GET option of SORT denied"},
		{"MULTI", "+OK"}, {"SORT {t}app GET {t}secret:*", "+QUEUED"}, {"EXEC", "[-ERR GET option of SORT denied"},
	})
}

func TestWriteOnlyPatternsDoNotAllowReading(t *testing.T) {
	c := cmdConnect(t, scripted())
	c.dialogue([]cmdCase{{"ACL SETUSER app on nopass %W~* +@all", "+OK"}, {"AUTH app x", "+OK"}})
	for _, line := range []string{
		"GETDEL k", "XINFO STREAM k", "XINFO GROUPS k", "XINFO CONSUMERS k g", "XPENDING k g", "XREAD STREAMS k 0",
		"XREADGROUP GROUP g c STREAMS k 0", "VGET k", "FENCE k",
	} {
		c.wantPrefixes([]cmdCase{{line, "-NOPERM"}})
	}
}

func TestSlowlogAndMonitorShowNoSecrets(t *testing.T) {
	_, address := cmdServe(t, scripted(), renaming(t, Rename{"ECHO", "hunter2"}))
	c, monitor := cmdDial(t, address), cmdDial(t, address)
	c.dialogue([]cmdCase{{"CONFIG SET slowlog-log-slower-than 0", "+OK"}})
	monitor.dialogue([]cmdCase{{"MONITOR", "+OK"}})
	for _, line := range []string{
		"AUTH hunter2", "AUTH app hunter2", "HELLO 2 AUTH app hunter2", "HELLO 2 SETNAME x auth app hunter2",
		"ACL SETUSER app on >hunter2", "ACL SETUSER app <hunter2 hunter2", "ACL DRYRUN app AUTH hunter2",
		"CONFIG SET timeout 7 REQUIREPASS hunter2", "CONFIG SET masterauth hunter2", "hunter2 visible",
		"MULTI", "AUTH default hunter2", "CONFIG SET requirepass hunter2", "EXEC",
	} {
		c.ask(line)
	}
	c.ask("PING end")
	shown := c.ask("SLOWLOG GET -1") + c.ask("ACL LOG")
	for line := ""; !strings.Contains(line, `"end"`) && line != "closed"; shown += line {
		line = monitor.read()
	}
	if strings.Contains(shown, "hunter2") {
		t.Errorf("a secret is shown: %s", shown)
	}
	for _, want := range []string{
		`["CONFIG" "SET" "timeout" "7" "REQUIREPASS" "(redacted)"]`, `["AUTH" "(redacted)"]`, `["echo" "visible"]`,
		`] "HELLO" "2" "AUTH" "(redacted)" "(redacted)"`,
	} {
		if !strings.Contains(shown, want) {
			t.Errorf("%s is missing in %s", want, shown)
		}
	}
}

func TestErrorsInUserDeclarationsShowNoSecrets(t *testing.T) {
	for _, line := range []string{
		"app on hunter2", "app on #hunter2", "app on <hunter2", "app on (>hunter2)", "app (>hunter2", "app -hunter2",
		"app >hunter2 +nosuch", ">hunter2 what",
	} {
		for _, n := range []*userNode{{lines: []string{line}}, {file: &memoryFile{"user " + line}}} {
			if err := n.tryStart(t); err == nil || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("user %s: %v", line, err)
			}
		}
	}
	err := (&userNode{lines: []string{"app on +nosuch"}}).tryStart(t)
	if err == nil || !strings.Contains(err.Error(), "'+nosuch'") || !strings.Contains(err.Error(), "'app'") {
		t.Errorf("the error names neither the rule nor the user: %v", err)
	}
}

func TestUnsupportedCommands(t *testing.T) {
	c := cmdConnect(t, scripted())
	for _, x := range unsupportedCommands {
		prefix := "-ERR unknown command '"
		if strings.Contains(x.name, "|") {
			prefix = "-ERR unknown subcommand '"
		}
		if got := c.ask(title(x.name)); !strings.HasPrefix(got, prefix) || !strings.Contains(got, x.reason) {
			t.Errorf("%s: %s", x.name, got)
		}
		c.dialogue([]cmdCase{{"ACL SETUSER u +" + x.name + " (+@all -" + x.name + ")", "+OK"}, {"ACL DELUSER u", ":1"}})
	}
	c.dialogue([]cmdCase{
		{"ACL SETUSER copier on nopass +psync +replconf +ping", "+OK"},
		{"ACL LIST", `["user copier on nopass sanitize-payload resetchannels -@all +psync +replconf +ping" ` +
			`"user default on nopass sanitize-payload ~* &* +@all"]`},
		{"ACL SETUSER copier +nosuch",
			"-ERR Error in ACL SETUSER modifier '+nosuch': Unknown command or category name in ACL"},
	})
}

func renaming(t *testing.T, renames ...Rename) func(*Options) {
	table, err := Commands().Renamed(renames)
	if err != nil {
		t.Fatal(err)
	}
	return func(o *Options) { o.Commands = table }
}

func TestRenameCommand(t *testing.T) {
	long := strings.Repeat("b840fc02", 5)
	c := cmdDial(t, serveScripts(t, renaming(t,
		Rename{"FLUSHALL", ""}, Rename{"del", ""}, Rename{"CONFIG", long}, Rename{"INCR", "bump"}, Rename{"BGSAVE", ""},
		Rename{"EVAL", "run"},
	)))
	const unknown, unknownInScript = "-ERR unknown command ", "-ERR Unknown Redis command called from script"
	release := "run " + lua(`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) `+
		`else return 0 end`) + " 1 n 4"
	c.wantPrefixes([]cmdCase{
		{"FLUSHALL", unknown}, {`""`, unknown}, {"INCR n", unknown}, {"CONFIG GET timeout", unknown},
		{strings.ToUpper(long) + " GET timeout", `["timeout" "0"]`}, {strings.ToUpper(long[:32]) + " GET x", unknown},
		{"BUMP n", ":1"},
		{"MULTI", "+OK"}, {"bump n", "+QUEUED"}, {"EXEC", "[:2]"},
		{"MULTI", "+OK"}, {"FLUSHALL", unknown}, {"EXEC", "-EXECABORT"},
		{"run " + lua("return redis.call('bump', 'n')") + " 0", ":3"},
		{"run " + lua(slowLoop+"return redis.call('bump', KEYS[1])") + " 1 n", ":4"},
		{"run " + lua("return redis.call('incr', KEYS[1])") + " 1 n", unknownInScript},
		{"run " + lua(slowLoop+"return redis.call('del', KEYS[1])") + " 1 n", unknownInScript},
		{release, unknownInScript}, {release, unknownInScript}, // the second call finds the script cached
		{"COMMAND INFO flushall incr", "[nil nil]"}, {"COMMAND INFO bump", `[["incr" :2`},
		{"COMMAND LIST FILTERBY PATTERN flush*", `["flushdb"]`},
		// ACL rules use the built-in names.
		{"ACL SETUSER app on nopass ~* +@all -incr -flushall", "+OK"}, {"AUTH app x", "+OK"},
		{"bump n", "-NOPERM User app has no permissions to run the 'incr' command"},
		{"run " + lua("return redis.call('bump', KEYS[1])") + " 1 n", "-ERR ACL failure in script"},
	})

	for want, renames := range map[string][]Rename{
		"rename-command nosuch: No such command in rename-command": {{"nosuch", ""}},
		"rename-command get: No such command in rename-command":    {{"GET", ""}, {"get", "x"}},
		"rename-command GET: Target command name already exists":   {{"GET", "SET"}},
	} {
		if _, err := Commands().Renamed(renames); err == nil || err.Error() != want {
			t.Errorf("%v: got %v, want %s", renames, err, want)
		}
	}
}

func TestScriptsAreNeitherReadNorWriteCommands(t *testing.T) {
	cmdConnect(t, scripted()).dialogue([]cmdCase{
		{"ACL SETUSER app on nopass ~* +@read +@write", "+OK"}, {"ACL SETUSER dev on nopass +@all -@admin", "+OK"},
		{"ACL DRYRUN app EVAL x 0", `"User app has no permissions to run the 'eval' command"`},
		{"ACL DRYRUN app FCALL_RO x 0", `"User app has no permissions to run the 'fcall_ro' command"`},
		{"ACL DRYRUN dev ROLE", `"User dev has no permissions to run the 'role' command"`},
		{"ACL DRYRUN dev DEBUG SLEEP 0", `"User dev has no permissions to run the 'debug|sleep' command"`},
	})
}
