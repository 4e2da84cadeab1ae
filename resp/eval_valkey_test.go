package resp

import "testing"

func TestScriptsOfValkeyUseTheTableServer(t *testing.T) {
	eval := func(text string) string { return "EVAL " + lua(text) + " 0" }
	load := func(text string) string { return "FUNCTION LOAD " + lua("#!lua name=l\n"+text) }
	cmdConnect(t, scripted()).wantPrefixes([]cmdCase{
		{eval(`server.call('set', 'k', 1) return server.pcall('incr', 'k')`), ":2"},
		{eval(`for name in pairs(redis) do if not server[name] then return name end end`), "nil"},
		{eval(`return {server.SERVER_NAME, server.VALKEY_VERSION, server.VALKEY_VERSION_NUM, server.REDIS_VERSION}`),
			`["valkey" "8.0.1" :524289 "7.`},
		{eval(`return redis.SERVER_NAME or redis.VALKEY_VERSION`), "nil"},
		{eval(`server.call = nil`), "-ERR user_script:1: Attempt to modify a readonly table"},
		{eval(`server.acl_check_cmd('none')`), "-ERR Invalid command passed to server.acl_check_cmd()"},

		{load(`server.register_function()`),
			"-ERR Error registering functions: ERR wrong number of arguments to server.register_function"},
		{load(`redis.register_function()`),
			"-ERR Error registering functions: ERR wrong number of arguments to redis.register_function"},
		{load(`server.call('ping')`), "-ERR Error registering functions: ERR user_function:2: Script attempted"},
		{load(`local name = server.SERVER_NAME
			server.register_function('f', function(keys) return {name, server.call('get', keys[1])} end)`), `"l"`},
		{"FCALL f 1 k", `["valkey" "2"]`},
	})
}
