package script

import (
	"fmt"

	"shoal/internal/lua"
	"shoal/internal/lua/stdlib"
)

// Host gives a Machine what scripts may know about the process that runs them.
type Host interface {
	RedisVersion() Version
	Uptime() float64 // in seconds, for os.clock
}

// Version is a version of Redis.
type Version struct{ Major, Minor, Patch int }

func (v Version) String() string { return fmt.Sprintf("%d.%d.%d", v.Major, v.Minor, v.Patch) }

// setIn stores the version in a table: as text under a name, and as a number under that name with _NUM.
func (v Version) setIn(t *lua.Table, name string) {
	t.SetString(name, lua.String(v.String()))
	t.SetString(name+"_NUM", lua.Int(v.Major<<16|v.Minor<<8|v.Patch))
}

// LatestVersion is the version of Redis whose behavior scripts get.
var LatestVersion = Version{7, 4, 1}

// defaultHost is the default Host. It reports LatestVersion, and os.clock always returns 0.
type defaultHost struct{}

func (defaultHost) RedisVersion() Version { return LatestVersion }
func (defaultHost) Uptime() float64       { return 0 }

// osTable returns the table os, which has only the function clock.
func (m *Machine) osTable() *lua.Table {
	return stdlib.NewTable(stdlib.Functions{
		"clock": func(s *lua.State) int { return push(s, lua.Number(m.Host.Uptime())) },
	})
}

// updateVersion sets redis.REDIS_VERSION and redis.REDIS_VERSION_NUM, which may change between runs.
func (m *Machine) updateVersion() {
	v := m.Host.RedisVersion()
	if v == m.version {
		return
	}
	m.version = v
	for _, globals := range []*lua.Table{m.sandbox.globals, m.sandbox.loadingGlobals} {
		for _, a := range apis {
			v.setIn(globals.GetString(string(a)).Table(), "REDIS_VERSION")
		}
	}
}
