package script

import (
	"strings"

	"shoal/internal/lua"
)

// api is the name of a global table through which scripts reach the server. Valkey's scripts call it server. Both
// tables have the same functions, but only that one has Valkey's constants, so a script that looks for them in the
// table redis finds Redis, as HELLO and INFO say.
type api string

const (
	redisAPI  api = "redis"
	serverAPI api = "server"
)

var apis = []api{redisAPI, serverAPI}

// valkeyVersion is the version that the table server reports.
var valkeyVersion = Version{8, 0, 1}

// raise raises an error of Redis that names a function of the table redis, with this table's name instead.
func (a api) raise(s *lua.State, text string) {
	raise(s, strings.Replace(text, "redis.", string(a)+".", 1))
}

// addConstants adds the constants that never change to a table.
func (a api) addConstants(t *lua.Table) *lua.Table {
	for i, name := range []string{"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"} {
		t.SetString(name, lua.Int(i))
	}
	if a == serverAPI {
		t.SetString("SERVER_NAME", lua.String("valkey"))
		valkeyVersion.setIn(t, "VALKEY_VERSION")
	}
	return t
}
