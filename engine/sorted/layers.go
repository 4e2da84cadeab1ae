package sorted

// Each checkpoint adds a layer of tables over all rows, and a compaction of those layers rewrites the whole level below
// them. Small checkpoints therefore wait until there are enough to pay for that. Each waiting layer costs a lookup one
// more Bloom filter.
const (
	layerBytes = 64 << 20 // what the layers should total before they are compacted
	minLayers  = 2
	maxLayers  = 12

	// baseLevelBytes is the size of the level that they are merged into, beyond which the store gets another level.
	baseLevelBytes = 64 << 20

	minTableBytes = 128 << 10
	maxTableBytes = 8 << 20
)

// UsualCompaction is about what a compaction of the layers writes before it deletes its input.
const UsualCompaction = layerBytes + baseLevelBytes

// layout is the shape of the ingested tables that wait for a compaction.
type layout struct{ layers, tableBytes int }

// ExpectCheckpoints adapts the store to checkpoints of about that many bytes. One table of each layer takes at most
// room together, because a Rewrite may have to copy that much before it can delete any. It must be called before Open.
func (x *Store) ExpectCheckpoints(bytes, room int64) {
	layers := min(max(layerBytes/max(bytes, 1), minLayers), maxLayers)
	x.layout = layout{int(layers), int(min(max(room/layers, minTableBytes), maxTableBytes))}
}
