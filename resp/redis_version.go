package resp

import (
	"strings"

	"shoal/internal/script"
	"shoal/ring"
)

// The versions of Redis that a node can report. Clients choose their commands by the version.
var (
	redis74 = script.LatestVersion
	redis70 = script.Version{Major: 7, Minor: 0, Patch: 15}
)

// versionChoice is a value of the setting redis-version.
type versionChoice int32

const (
	versionAuto versionChoice = iota
	version70
	version74
)

var versionChoices = []string{versionAuto: "auto", version70: "7.0", version74: "7.4"}

func setRedisVersion(s *Settings, value string) (func(), string) {
	for choice, name := range versionChoices {
		if strings.EqualFold(value, name) {
			return func() { s.redisVersion.Store(int32(choice)) }, ""
		}
	}
	return nil, "argument(s) must be one of the following: " + strings.Join(versionChoices, ", ")
}

// RedisVersion returns the version that the node reports. By default that is 7.0 while the cluster's feature level
// makes it refuse commands of 7.4.
func (s *Server) RedisVersion() script.Version {
	switch versionChoice(s.opts.Settings.redisVersion.Load()) {
	case version70:
		return redis70
	case versionAuto:
		if m := s.opts.Backend.Ring(); m != nil && m.Level() < ring.Level3 {
			return redis70
		}
	}
	return redis74
}

// Uptime returns the seconds since the server's start, for os.clock in scripts.
func (s *Server) Uptime() float64 { return s.Now().Sub(s.started).Seconds() }
