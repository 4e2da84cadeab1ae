package resp

import (
	"errors"
	"slices"
	"sync"
)

// changed are the parameters that CONFIG SET has changed since the node's start: what CONFIG REWRITE writes down.
type changed struct {
	sync.Mutex
	names []string
}

// note compares all parameters before and after a CONFIG SET, since some are two names for one value.
func (c *changed) note(before, after parameterList) {
	c.Lock()
	defer c.Unlock()
	for _, p := range after {
		if was, _ := before.find(p.name); p.set != nil && was.value != p.value && !slices.Contains(c.names, p.name) {
			c.names = append(c.names, p.name)
		}
	}
}

func runConfigRewrite(c *Conn, _ [][]byte, w *Writer) {
	if c.srv.opts.Rewrite == nil {
		w.Error("ERR The server is running without a config file")
		return
	}
	c.srv.changed.Lock()
	defer c.srv.changed.Unlock()
	var values []InfoField // a name may stand there several times; one without a value is to go
	for _, p := range parameters(c.srv) {
		if slices.Contains(c.srv.changed.names, p.name) {
			values = append(values, InfoField{p.name, p.value})
		}
	}
	if c.srv.opts.ACLFile == nil {
		lines := c.srv.opts.Users.lines(true)
		for _, line := range lines {
			values = append(values, InfoField{"user", line})
		}
		if len(lines) == 0 && c.srv.opts.Users.touched() {
			values = append(values, InfoField{Name: "user"})
		}
	}
	if err := c.srv.opts.Rewrite(values); err != nil {
		w.Error("ERR Rewriting config file: " + err.Error())
		return
	}
	w.OK()
}

// Changeable lists what CONFIG SET changes, with the values that a new server has.
func Changeable() (list []InfoField) {
	for _, p := range changeable(NewServer(Options{})) {
		list = append(list, InfoField{p.name, p.value})
	}
	return list
}

// Configure does what CONFIG SET does, before the server serves. The error says why not, in Redis's words.
func (s *Server) Configure(name, value string) error {
	p, ok := changeable(s).find(name)
	if !ok {
		return errors.New("there is no such parameter that can be set")
	}
	change, reason := p.change(s.Settings(), value)
	if reason != "" {
		return errors.New(reason)
	}
	change()
	return nil
}
