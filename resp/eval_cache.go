package resp

import (
	"bytes"

	"shoal/internal/script"
	"shoal/internal/types"
)

// ScriptPeers gives access to the scripts and libraries of the other nodes. Its methods may block.
type ScriptPeers interface {
	Script(sha string) []byte // its source, or nil if no reachable node has it
	LearnScript(text []byte)  // caches the script on all other nodes
	ForgetScripts()           // flushes the cache of all other nodes

	Libraries() [][]byte // the entries of each other node, for catalog.Libraries.Merge
}

type noPeers struct{}

func (noPeers) Script(string) []byte { return nil }
func (noPeers) LearnScript([]byte)   {}
func (noPeers) ForgetScripts()       {}
func (noPeers) Libraries() [][]byte  { return nil }

// findProgram returns the script that the first argument of EVAL or EVALSHA names, and whether it is new here.
func findProgram(s *Server, c *Conn, cmd *types.Command, arg []byte) (p *script.Program, compiled bool, err error) {
	known := s.opts.Scripts
	if cmd.Name != "eval" && cmd.Name != "eval_ro" {
		p, err = findScript(s, c, arg)
		return p, false, err
	}
	if p = known.WithText(arg); p != nil {
		return p, false, nil
	}
	p, err = known.Compile(arg)
	return p, true, err
}

var errNoScript error = script.Refusal(types.ErrNoScript)

func findScript(s *Server, c *Conn, sha []byte) (*script.Program, error) {
	known := s.opts.Scripts
	p := known.Named(sha)
	if p != nil || len(sha) != 40 {
		if p == nil {
			return nil, errNoScript
		}
		return p, nil
	}
	var text []byte
	c.outsideLoop(func() { text = s.opts.ScriptPeers.Script(string(bytes.ToLower(sha))) })
	if text == nil {
		return nil, errNoScript
	}
	return known.Load(text)
}
