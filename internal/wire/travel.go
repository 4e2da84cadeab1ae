package wire

// Travel says how long a large message may be on its way, so that deadlines follow the size of what is waited for.
// Whoever waits longer for it is told early when there is nothing to wait for: the connection ends when its peer is not
// heard.
type Travel struct {
	Free  int // bytes that add nothing
	PerMs int // bytes a millisecond that a slow network, or a busy node, still manages
}

// MaxRow bounds what the values of a key may take together, bytes: what owners can tell each other. The two sides of a
// cut each write what they like, and afterwards the values stand side by side, so an owner writes at most its share.
const MaxRow = 512 << 20

// MaxFrame is enough for a message with a row of that size and what goes with it, bytes.
const MaxFrame = MaxRow + 16<<20

// UsualTravel allows a second for 4 MB, which is a third of a network of 100 Mbit/s.
var UsualTravel = Travel{Free: 256 << 10, PerMs: 4 << 10}

// Time is what a message of so many bytes may take longer than a small one, ms. The zero Travel allows nothing.
func (t Travel) Time(bytes int) int64 {
	if bytes <= t.Free || t.PerMs == 0 {
		return 0
	}
	return int64(bytes / t.PerMs)
}

// answers reports whether the item is an answer that may be large and is waited for until a deadline.
func (it *Item) answers() bool {
	switch it.Kind {
	case ItemResult, ItemWritten, ItemRow, ItemRowAll, ItemSynced, ItemFetched, ItemFullSynced:
		return true
	}
	return false
}

// Coming announces the answer of a kind to a question: so many bytes travel before it has come. It overtakes them.
func Coming(answer Kind, id uint64, bytes int) Item {
	return Item{Kind: ItemComing, ID: id, Digest: uint64(bytes)<<8 | uint64(answer)}
}

// Announced is which answer an ItemComing announces, and how many bytes.
func (it *Item) Announced() (answer Kind, bytes int) { return Kind(it.Digest), int(it.Digest >> 8) }
