package wire

// What nodes of different versions say to each other.

// Unsupported is the answer to an item that a later version of the program has sent and this one does not know. ok is
// false where nobody waits for one.
func (it *Item) Unsupported() (answer Item, ok bool) {
	return Item{Kind: ItemUnsupported, ID: it.ID, Digest: it.Digest}, it.Kind == ItemInvalid && it.ID != 0 &&
		it.Digest != 0
}

// refuse makes of a peer's word that it does not know a question the answer that says that nothing was done, so that
// whoever asked turns to others at once. Questions that have no such answer time out.
func (it *Item) refuse(question Kind) {
	it.Flags, it.Digest = FlagRefused, uint64(question)
	switch question {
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
