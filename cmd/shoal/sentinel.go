package main

import (
	"errors"

	"shoal/internal/node"
)

func (s *settings) addSentinelFlags() {
	o := &s.Sentinel
	s.IntVar(&o.Port, "sentinel-port", 0,
		"`port` for clients that use Redis Sentinel, such as 26379, on the addresses of --bind (default: none)")
	s.StringVar(&o.Name, "sentinel-name", node.DefaultSentinelName, "`name` of the master that those clients ask for")
	s.StringVar(&o.Password, "sentinel-password", "",
		"`password` of the Sentinel port; prefer --sentinel-password-file")
	s.StringVar(&s.sentinelPasswordFile, "sentinel-password-file", "",
		"`file` with the password of the Sentinel port; -FILE is optional")
	s.BoolVar(&o.TLS, "sentinel-tls", false, "use TLS on the Sentinel port, and name the master's TLS port")
	s.IntVar(&o.AnnouncePort, "sentinel-announce-port", 0,
		"Sentinel `port` announced to clients (default: --sentinel-port)")
}

// finishSentinel reads the password of the Sentinel port. Of the two settings, the one from the stronger source counts.
func (s *settings) finishSentinel() (err error) {
	o := &s.Sentinel
	switch file, direct := s.from["sentinel-password-file"], s.from["sentinel-password"]; {
	case !namesFile(s.sentinelPasswordFile) || file < direct:
	case file == direct:
		return errors.New("--sentinel-password and --sentinel-password-file are both set: remove one")
	default:
		o.Password, err = passwordFile(s.sentinelPasswordFile, s.Log)
	}
	return err
}
