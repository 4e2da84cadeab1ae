package wire

// This file lets nodes of different releases work together.

// Unsupported returns the answer to an unknown message from a later release. ok is false if no answer is expected.
func (msg *Message) Unsupported() (answer Message, ok bool) {
	return Message{Kind: MsgUnsupported, ID: msg.ID, Digest: msg.Digest}, msg.Kind == MsgInvalid && msg.ID != 0 &&
		msg.Digest != 0
}

// refuse converts a peer's MsgUnsupported into the refusal that answers the request, so that the requester tries other
// nodes at once. Requests that have no refusal time out.
func (msg *Message) refuse(request Kind) {
	msg.Flags, msg.Digest = FlagRefused, uint64(request)
	switch request {
	case MsgOp:
		msg.Kind, msg.Result = MsgResult, &Result{
			Status: TryAgain, Err: "the node that coordinates the key runs an earlier version of shoal",
		}
	case MsgWrite, MsgFlush, MsgHint, MsgWriteAll, MsgHintAll:
		msg.Kind = MsgAck
	case MsgRead:
		msg.Kind = MsgRow
	case MsgReadAll:
		msg.Kind = MsgRowAll
	case MsgClockRead:
		msg.Kind = MsgClock
	case MsgCheck:
		msg.Kind = MsgChecked
	case MsgLock:
		msg.Kind = MsgLocked
	}
}
