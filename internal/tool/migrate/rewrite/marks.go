package rewrite

import (
	"strconv"

	"shoal/internal/types"
	"shoal/ring"
)

// Prefix begins the name of every key that an import keeps in the target for its own use.
const Prefix = types.ImportPrefix

// FileStream begins the name of the stream of every import of files.
const FileStream = "file-"

// Names gives the names of one stream's own keys. The names are stored in the target, so they must not change between
// releases, and types.IsImportKey must recognize them.
type Names struct {
	prefix string
	tags   *[ring.Slots]int32 // the lowest positive number that hashes to each slot
}

// NewNames returns the names for a stream. Each stream that writes to a cluster needs its own name, without braces.
func NewNames(stream string) Names {
	n := Names{prefix: Prefix + stream + ":", tags: new([ring.Slots]int32)}
	var text []byte
	for tag, missing := int32(1), ring.Slots; missing > 0; tag++ {
		text = strconv.AppendInt(text[:0], int64(tag), 10)
		if slot := ring.SlotOf(text); n.tags[slot] == 0 {
			n.tags[slot] = tag
			missing--
		}
	}
	return n
}

// Prefix begins all of these names, and those of no other stream.
func (n Names) Prefix() string { return n.prefix }

// Mark returns the name of a place's mark.
func (n Names) Mark(p Place) []byte {
	name := append(append(make([]byte, 0, len(n.prefix)+16), n.prefix...), '{')
	return append(strconv.AppendInt(name, int64(n.tags[p.Slot]), 10), '}')
}

// scratch returns the name under which a barrier computes a value before it is renamed.
func (n Names) scratch(p Place) []byte { return append(n.Mark(p), ":new"...) }

// Aside begins the names under which the import of a file keeps the keys that the target had before. A key of exactly
// this name says that all of them are kept.
func (n Names) Aside() string { return n.prefix + "aside:" }

// AsideName returns the name under which a key is kept. It is in the same place as the key.
func (n Names) AsideName(db int, key []byte) []byte {
	name := append([]byte(n.Aside()), '{')
	name = strconv.AppendInt(name, int64(n.tags[PlaceOf(db, key).Slot]), 10)
	return append(append(name, '}'), key...)
}
