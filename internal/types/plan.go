package types

// Plan is a command call split into the steps that execute it. Pipelines, transactions and scripts all execute plans,
// so a command gets the same keys, arguments and settings in each of them.
type Plan struct {
	Command *Command
	Call    [][]byte // as the client sent it, beginning with the command name

	args  [][]byte // of the only step, unless the command runs once per key
	steps int
}

// Plan splits a call that has the command's arity into steps: one per key for a command such as MSET, otherwise one in
// total. settings may be nil for the defaults. errText is Redis's error if the last key lacks arguments.
func (c *Command) Plan(call [][]byte, settings *Settings) (p Plan, errText string) {
	c = c.For(call)
	p = Plan{Command: c, Call: call, steps: 1}
	switch {
	case c.Across != nil:
		p.args = call[1:]
	case c.Join == Single:
		p.args = call[c.Keys.First+1:]
		if c.WithSettings != nil && !settings.IsDefault() {
			p.args = c.WithSettings(settings, p.args)
		}
	default:
		p.steps = (len(call) - c.Keys.First) / c.Keys.Step
	}
	if k := &c.Keys; k.Last < 0 && k.Step > 1 && (len(call)-k.First)%k.Step != 0 {
		return Plan{}, "ERR wrong number of arguments for '" + c.Name + "' command"
	}
	return p, ""
}

// Len returns the number of steps.
func (p *Plan) Len() int { return p.steps }

// Step returns the key and the arguments of step i. The key is nil for a multi-key command (Command.Across), which
// finds its keys among its arguments.
func (p *Plan) Step(i int) (key []byte, args [][]byte) {
	switch c := p.Command; {
	case c.Across != nil:
		return nil, p.args
	case c.Join == Single:
		return p.Call[c.Keys.First], p.args
	default:
		at, end := c.Keys.First+i*c.Keys.Step, c.Keys.First+(i+1)*c.Keys.Step
		return p.Call[at], p.Call[at+1 : end : end]
	}
}
