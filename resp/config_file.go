package resp

import (
	"errors"
	"strings"
	"sync"
)

// changed remembers what CONFIG SET has changed since the node started, which CONFIG REWRITE writes to the file. Its
// lock is held during each CONFIG SET and CONFIG REWRITE.
type changed struct {
	sync.Mutex
	configured map[string]string // the changed parameters, with the values that a restart would give them
	shared     SharedValues
	hasEvents  bool // the file or another source of settings has notify-keyspace-events
}

// mustWrite reports whether CONFIG REWRITE writes a parameter. The keyspace events may have been set on another node.
func (c *changed) mustWrite(p parameter) bool {
	_, set := c.configured[p.name]
	return set || p.name == eventsParameter && (p.value != "" || c.hasEvents)
}

const eventsParameter = "notify-keyspace-events"

// note compares all parameters before and after a CONFIG SET, since some are two names for one value.
func (c *changed) note(s *Settings, before, after parameterList) {
	for _, p := range after {
		was, _ := before.find(p.name)
		owned := s.nodeParameter(p.name)
		if stored := p.set != nil || owned != nil && !owned.Transient; stored && was.value != p.value {
			c.configured[p.name] = c.configuredValue(was)
		}
	}
}

// configuredValue returns the value that a restart would give a parameter.
func (c *changed) configuredValue(p parameter) string {
	if value, ok := c.configured[p.name]; ok {
		return value
	}
	return p.value
}

// RewriteConfig is CONFIG REWRITE. The error is Redis's, without its prefix.
func (s *Server) RewriteConfig() error {
	if s.opts.Rewrite == nil {
		return configError("The server is running without a config file")
	}
	s.changed.Lock()
	defer s.changed.Unlock()
	var values []InfoField // a name may occur several times; one without a value is removed
	for _, p := range parameters(s) {
		if s.changed.mustWrite(p) {
			values = append(values, InfoField{p.name, p.value})
		}
	}
	lines := s.opts.Users.Lines(true)
	if s.opts.ACLFile == nil {
		for _, line := range lines {
			values = append(values, InfoField{"user", line})
		}
		if len(lines) == 0 && s.opts.Users.Touched() {
			values = append(values, InfoField{Name: "user"})
		}
	}
	err := s.opts.Rewrite(values)
	if err == nil && s.opts.ACLFile == nil {
		for _, words := range s.opts.UsersElsewhere { // the next start finds these as they were, which is no edit
			lines = append(lines, strings.Join(words, " "))
		}
		err = s.opts.Users.NoteWritten(lines)
	}
	if err != nil {
		return configError("Rewriting config file: " + err.Error())
	}
	for _, v := range values {
		s.changed.hasEvents = s.changed.hasEvents || v.Name == eventsParameter
		if _, ok := s.changed.configured[v.Name]; ok {
			s.changed.configured[v.Name] = v.Value
		}
	}
	return nil
}

// configError is an error with Redis's text, which begins with a capital letter.
type configError string

func (e configError) Error() string { return string(e) }

// Changeable lists what CONFIG SET changes, with the values that a new server has.
func Changeable() (list []InfoField) {
	for _, p := range changeable(NewServer(Options{})) {
		list = append(list, InfoField{p.name, p.value})
	}
	return list
}

// Configure does what CONFIG SET does, before the server serves. An error has Redis's text.
func (s *Server) Configure(name, value string) error {
	p, ok := changeable(s).find(name)
	if !ok {
		return errors.New("the parameter is unknown or cannot be set")
	}
	change, reason := p.change(s.Settings(), value)
	if reason != "" {
		return errors.New(reason)
	}
	change()
	s.changed.hasEvents = s.changed.hasEvents || name == eventsParameter
	return nil
}
