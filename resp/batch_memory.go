package resp

import "shoal/internal/wire"

// expected is what the batch holds and will hold, bytes: values are taken to be like the last ones.
func (v *batcher) expectedMemory() int {
	return len(v.ops)*opOverhead + v.replyBytes + min(len(v.ops)-v.done, v.window.limit)*v.window.typical
}

// admit asks the server's budget for what the operations from first on need. If that is not there, the operations
// before them, of earlier commands, run and give back what they hold before it waits. The command with the operations
// from first on has not begun. It returns where they are now.
func (v *batcher) admit(first int) (at int, ok bool) {
	v.memory.batch = v.expectedMemory()
	if n := v.memory.shortfall(); n <= 0 || v.memory.tryDraw(n) {
		return first, true
	}
	planned := append([]wire.Op(nil), v.ops[first:]...)
	clear(v.ops[first:])
	v.ops = v.ops[:first]
	v.drain()
	v.ops = append(v.ops, planned...)
	v.memory.batch = v.expectedMemory()
	ok = v.client.reserveMemory()
	if !ok {
		v.memory.batch = 0
	}
	return 0, ok
}

// excess says why a command whose values are being gathered must be given up: they are too many for one command, or
// the server has no room and it is not one that holds little.
func (v *batcher) checkReplySize(cmd *Command) (errText string) {
	switch {
	case v.replyBytes > maxReplyBytes:
		return "ERR the reply of '" + cmd.FullName() + "' is larger than 256 MiB: ask for fewer keys at once"
	case v.replyBytes > batchReplyBytes && v.memory.budget.over():
		return errClientMemory
	}
	return ""
}
