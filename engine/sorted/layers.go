package sorted

// Each checkpoint adds a layer of tables over all names, and a compaction of those layers rewrites the whole level
// below them. Small checkpoints therefore wait until there are enough to pay for that. Each waiting layer costs a
// lookup one more filter.
const (
	layerBytes = 64 << 20 // what the layers should total before they are compacted
	minLayers  = 2
	maxLayers  = 12

	// baseLevelBytes is the size of the level that they are merged into, beyond which the store gets another level.
	baseLevelBytes = 256 << 20

	// layerTableBytes is the size of one table of each layer together, for which a Rewrite needs room.
	layerTableBytes = 16 << 20
)

// UsualCompaction is the most that a compaction of the layers writes before it deletes its input.
const UsualCompaction = layerBytes + baseLevelBytes

// ExpectCheckpoints adapts the store to checkpoints of about that many bytes. It must be called before Open.
func (x *Store) ExpectCheckpoints(bytes int64) {
	x.layers = int(min(max(layerBytes/max(bytes, 1), minLayers), maxLayers))
}
