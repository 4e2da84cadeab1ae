package resp

import (
	"errors"
	"slices"
	"strings"

	"shoal/internal/catalog"
	"shoal/internal/types"
)

func configCommands() []*Command {
	const admin = FlagAdmin | FlagNoscript | FlagLoading | FlagStale
	return []*Command{
		{Name: "get", Arity: -3, Flags: admin, Run: func(s *Server, _ *Conn, args [][]byte, w *Writer) {
			writeParameters(w, s.GetConfig(asStrings(args[2:])))
		}},
		{Name: "set", Arity: -4, Flags: admin, Run: runConfigSet},
		{Name: "resetstat", Arity: 2, Flags: admin, Run: func(s *Server, _ *Conn, _ [][]byte, w *Writer) {
			s.ResetStats()
			w.OK()
		}},
		{Name: "rewrite", Arity: 2, Flags: admin, Run: runConfigRewrite},
	}
}

func runConfigSet(s *Server, _ *Conn, args [][]byte, w *Writer) {
	pairs := asStrings(args[2:])
	if errText := refuseEarlyConfig(s, pairs); errText != "" {
		w.Error(errText)
		return
	}
	err := s.SetConfig(pairs)
	if err == nil || errors.As(err, new(catalog.UncertainError)) { // either way, all are in force here
		s.shareConfig(pairs)
	}
	writeOutcome(w, err)
}

// runConfigRewrite reaches the same nodes as CONFIG SET.
func runConfigRewrite(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	err := s.RewriteConfig()
	if err == nil && s.isOneRedis() && s.Commands().keepsNames("config") {
		results := []ConfigResult{{}} // this node's
		for _, peer := range s.opts.Nodes.Reachable() {
			results = append(results, s.opts.Nodes.ConfigOn(peer, []string{"rewrite"}))
		}
		err = unconfirmed(results)
	}
	writeOutcome(w, err)
}

func asStrings(args [][]byte) []string {
	words := make([]string, len(args))
	for i, a := range args {
		words[i] = string(a)
	}
	return words
}

func writeParameters(w *Writer, found []InfoField) {
	w.Map(len(found))
	for _, p := range found {
		w.BulkString(p.Name)
		w.BulkString(p.Value)
	}
}

func writeOutcome(w *Writer, err error) {
	if err != nil {
		w.Error(changeErrorText(err))
		return
	}
	w.OK()
}

// GetConfig is CONFIG GET: it returns every parameter that one of the patterns matches, each once.
func (s *Server) GetConfig(patterns []string) (found []InfoField) {
	for _, p := range parameters(s) {
		if slices.ContainsFunc(patterns, func(x string) bool { return types.MatchFold([]byte(x), p.name) }) {
			found = append(found, InfoField{p.name, p.value})
		}
	}
	return found
}

// SetConfig is CONFIG SET on this node: it changes all of the given parameters or none. The error is Redis's, without
// its prefix.
func (s *Server) SetConfig(pairs []string) error {
	s.changed.Lock()
	defer s.changed.Unlock()
	return s.setConfig(pairs)
}

// setConfig is SetConfig with the lock held.
func (s *Server) setConfig(pairs []string) error {
	if len(pairs)%2 != 0 {
		return errors.New(strings.TrimPrefix(errSyntax, "ERR "))
	}
	before := parameters(s)
	var (
		names   []string
		ofNode  []nodeChange
		changes []func()
	)
	for pair := range slices.Chunk(pairs, 2) {
		name, value := strings.ToLower(string(clip([]byte(pair[0]), maxErrorArg))), pair[1]
		p, ok := before.find(name)
		if !ok {
			return configError("Unknown option or number of arguments for CONFIG SET - '" + name + "'")
		}
		if slices.Contains(names, name) {
			return errConfig(name, "duplicate parameter")
		}
		names = append(names, name)
		if owned := s.Settings().nodeParameter(name); owned != nil {
			apply, err := owned.Parse(value)
			if err != nil {
				return errConfig(name, err.Error())
			}
			ofNode = append(ofNode, nodeChange{owned, p.value, apply})
			continue
		}
		change, reason := p.change(s.Settings(), value)
		if reason != "" {
			return errConfig(name, reason)
		}
		changes = append(changes, change)
	}
	if err := applyAll(ofNode); err != nil { // first, because only these can fail
		return err
	}
	for _, change := range changes {
		change()
	}
	s.changed.note(s.Settings(), before, parameters(s))
	if slices.Contains(names, "requirepass") {
		return shareRequirePass(s)
	}
	return nil
}

// nodeChange is a checked new value of a parameter that the node owns.
type nodeChange struct {
	*Parameter
	old   string
	apply func() error
}

// applyAll applies the changes in order. If one fails, it restores the values of those before it.
func applyAll(changes []nodeChange) error {
	for i, c := range changes {
		err := c.apply()
		if err == nil {
			continue
		}
		reason := err.Error()
		for _, done := range changes[:i] {
			if restore, err := done.Parse(done.old); err != nil || restore() != nil {
				reason += "; " + done.Name + " keeps its new value"
			}
		}
		return errConfig(c.Name, reason)
	}
	return nil
}

func errConfig(name, reason string) error {
	return errors.New("CONFIG SET failed (possibly related to argument '" + name + "') - " + reason)
}
