package wire

// This file lets nodes of different releases work together.

// Unsupported returns the answer to an unknown message from a later release. ok is false if no answer is expected.
func (it *Item) Unsupported() (answer Item, ok bool) {
	return Item{Kind: ItemUnsupported, ID: it.ID, Digest: it.Digest}, it.Kind == ItemInvalid && it.ID != 0 &&
		it.Digest != 0
}

// refuse converts a peer's ItemUnsupported into the refusal that answers the request, so that the requester tries other
// nodes at once. Requests that have no refusal time out.
func (it *Item) refuse(request Kind) {
	it.Flags, it.Digest = FlagRefused, uint64(request)
	switch request {
	case ItemOp:
		it.Kind, it.Result = ItemResult, &Result{
			Status: TryAgain, Err: "the node that coordinates the key runs an earlier version of shoal",
		}
	case ItemWrite, ItemFlush, ItemHint, ItemWriteAll, ItemHintAll:
		it.Kind = ItemAck
	case ItemRead:
		it.Kind = ItemRow
	case ItemReadAll:
		it.Kind = ItemRowAll
	case ItemClockRead:
		it.Kind = ItemClock
	}
}
