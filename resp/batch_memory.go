package resp

import "shoal/internal/wire"

// expectedMemory estimates the bytes that the batcher will hold, assuming that values are as large as the last ones.
func (v *batcher) expectedMemory() int {
	return len(v.ops)*opOverhead + v.replyBytes + min(len(v.ops)-v.done, v.window.limit)*v.window.typical
}

// admit reserves memory for the command whose operations are ops[first:]. If it has to wait, it first executes the
// earlier commands, which frees their memory. It returns the new index of the command's first operation.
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

// checkReplySize returns an error if a command has read too much: more than one reply may hold, or more than one
// batch's worth while the server is over its budget.
func (v *batcher) checkReplySize(cmd *Command) (errText string) {
	switch {
	case v.replyBytes > maxReplyBytes:
		return "ERR the reply of '" + cmd.FullName() + "' is larger than 256 MiB: ask for fewer keys at once"
	case v.replyBytes > batchReplyBytes && v.memory.budget.over():
		return errClientMemory
	}
	return ""
}
