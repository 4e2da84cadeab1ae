package resp

import (
	"os"
	"strconv"
	"strings"
	"testing"
)

const library = "#!lua name=lib\nlocal function get(keys) return redis.call('get', keys[1]) end\n" +
	"redis.register_function('set', function(keys, args) return redis.call('set', keys[1], args[1]) end)\n" +
	"redis.register_function{function_name='get', callback=get, description='reads', flags={'no-writes'}}"

func TestFunctions(t *testing.T) {
	c := cmdConnect(t, scripted())
	listed := `[["library_name" "lib" "engine" "LUA" "functions" [["name" "get" "description" "reads" "flags" ` +
		`[+no-writes]] ["name" "set" "description" nil "flags" []]]]]`
	c.dialogue([]cmdCase{
		{"FCALL set 1 k v", "-ERR Function not found"}, {"FUNCTION LIST", "[]"},
		{"FUNCTION LOAD " + lua(library), `"lib"`},
		{"FUNCTION LOAD " + lua(library), "-ERR Library 'lib' already exists"},
		{"FUNCTION LOAD REPLACE " + lua(library), `"lib"`},
		{"FCALL set 1 k v", "+OK"}, {"FCALL get 1 k", `"v"`}, {"FCALL_RO GET 1 k", `"v"`},
		{"FCALL_RO set 1 k v", "-ERR Can not execute a script with write flag using *_ro command."},
		{"FCALL get x", "-ERR Bad number of keys provided"},
		{"FCALL get 5 k", "-ERR Number of keys can't be greater than number of args"},
		{"FUNCTION LIST", listed}, {"FUNCTION LIST LIBRARYNAME l*", listed}, {"FUNCTION LIST LIBRARYNAME x*", "[]"},
		{"FUNCTION STATS", `["running_script" nil "engines" ["LUA" ["libraries_count" :1 "functions_count" :2]]]`},
		{"FUNCTION LOAD " + lua("#!lua name=other\nredis.register_function('get', function() end)"),
			"-ERR Function get already exists"},
		{"FUNCTION LOAD " + lua("#!lua name=other\nlocal x"), "-ERR No functions registered"},
		{"FUNCTION LOAD " + lua("#!lua name=other\nredis.call('ping')"),
			"-ERR Error registering functions: ERR user_function:2: Script attempted to access nonexistent global " +
				"variable 'call'"},
		{"FUNCTION LOAD " + lua("return 1"), "-ERR Missing library metadata"},
		{"FUNCTION LOAD " + lua("#!lua name=a-b\n"), "-ERR Library names can only contain letters, numbers, or " +
			"underscores(_) and must be at least one character long"},
		{"FUNCTION DELETE x", "-ERR Library not found"}, {"FUNCTION DELETE lib", "+OK"},
		{"FCALL get 1 k", "-ERR Function not found"},
		{"FUNCTION LOAD " + lua(library), `"lib"`}, {"FUNCTION FLUSH", "+OK"}, {"FUNCTION LIST", "[]"},
		{"FUNCTION LOAD " + lua("#!lua name=mean\nwhile true do end"),
			"-ERR Error registering functions: FUNCTION LOAD timeout"}, {"PING", "+PONG"},
	})
}

// FUNCTION RESTORE accepts a compressed dump of redis-server 7.0.15, and a dump of this server.
func TestFunctionsAreRestored(t *testing.T) {
	dump, err := os.ReadFile("testdata/functions.dump")
	if err != nil {
		t.Fatal(err)
	}
	word := func(b string) string { return strings.ReplaceAll(strconv.Quote(b), " ", `\x20`) }
	c := cmdConnect(t, scripted())
	c.dialogue([]cmdCase{
		{"FUNCTION RESTORE " + word(string(dump)), "+OK"}, {"FCALL f 0", ":1"},
		{"FUNCTION RESTORE " + word(string(dump)), "-ERR Library l already exists"},
		{"FUNCTION RESTORE " + word(string(dump)) + " REPLACE", "+OK"},
		{"FUNCTION RESTORE " + word(string(dump[1:])), "-ERR DUMP payload version or checksum are wrong"},
		{"FUNCTION LOAD " + lua(library), `"lib"`},
	})
	own := c.ask("FUNCTION DUMP")
	c.dialogue([]cmdCase{
		{"FUNCTION FLUSH", "+OK"}, {"FUNCTION RESTORE " + strings.ReplaceAll(own, " ", `\x20`), "+OK"},
		{"FCALL f 0", ":1"}, {"FCALL get 1 k", "nil"},
	})
}
