package lua

// Table is a Lua table. Its methods are raw: they ignore metamethods, the read-only flag and the limits. To write on
// behalf of a script, use State.RawSet.
//
// The keys 1 to len(array) live in the array part, and all others in the hash part. The hash part keeps its entries in
// insertion order, so a traversal never depends on hashes or addresses. A deleted entry keeps its place, with a nil
// value, until an insertion finds the hash part full; that is why a traversal may delete entries.
type Table struct {
	array    []Value
	nodes    []node // the length is zero or a power of two
	meta     *Table
	used     int32  // nodes that have a key
	mark     uint32 // see census
	readonly bool
}

// node is an entry of the hash part. Independently of that, the i-th node holds the head of the i-th hash chain. Links
// are indexes plus one, so that zero ends a chain.
type node struct {
	key, value Value
	next, head int32
}

// embedded is the size of the largest part that is allocated together with its table.
const embedded = 4

// NewTable makes a table with room for the keys 1 to array and for hash others. State.NewTable also meters it.
func NewTable(array, hash int) *Table {
	hash = powerOfTwo(hash)
	// Most tables are small lists or records, which need only one allocation.
	switch {
	case array+hash == 0:
		return &Table{}
	case hash == 0 && array <= embedded:
		both := &struct {
			table Table
			array [embedded]Value
		}{}
		both.table.array = both.array[:array]
		return &both.table
	case array == 0 && hash <= embedded/2:
		both := &struct {
			table Table
			nodes [embedded / 2]node
		}{}
		both.table.nodes = both.nodes[:hash]
		return &both.table
	case array == 0 && hash == embedded:
		both := &struct {
			table Table
			nodes [embedded]node
		}{}
		both.table.nodes = both.nodes[:]
		return &both.table
	}
	return &Table{array: make([]Value, array), nodes: make([]node, hash)}
}

// Metatable returns the metatable, or nil.
func (t *Table) Metatable() *Table { return t.meta }

// SetMetatable sets the metatable; nil removes it.
func (t *Table) SetMetatable(meta *Table) { t.meta = meta }

// ReadOnly reports whether scripts are forbidden to change the table.
func (t *Table) ReadOnly() bool { return t.readonly }

// SetReadOnly forbids or allows assignments and State.RawSet.
func (t *Table) SetReadOnly(readonly bool) { t.readonly = readonly }

// Get returns the value of a key, or nil.
func (t *Table) Get(key Value) Value {
	if slot := t.slot(key); slot != nil {
		return *slot
	}
	return Value{}
}

// GetInt returns the value of an integer key, or nil.
func (t *Table) GetInt(i int) Value {
	if uint(i-1) < uint(len(t.array)) {
		return t.array[i-1]
	}
	return t.Get(Int(i))
}

// GetString returns the value of a string key, or nil.
func (t *Table) GetString(key string) Value { return t.Get(String(key)) }

// Set stores a value; nil deletes the entry. The key must not be nil or NaN.
func (t *Table) Set(key, value Value) { t.set(nil, key, value) }

// SetInt stores a value under an integer key.
func (t *Table) SetInt(i int, value Value) { t.set(nil, Int(i), value) }

// SetString stores a value under a string key.
func (t *Table) SetString(key string, value Value) { t.set(nil, String(key), value) }

// Array returns the array part: the values of the keys from 1 on, which may include nils. The caller may change them.
// The slice is valid until a key is added or Lua code runs.
func (t *Table) Array() []Value { return t.array }

// normalized returns the form in which the hash part stores a key: strings have their hash, and -0 is 0.
func normalized(key Value) Value {
	if key.isString() {
		return key.withHash()
	}
	if key.isNumber() && key.number() == 0 {
		return Number(0)
	}
	return key
}

// arrayIndex returns the index that a key has in an array part that is large enough, or -1.
func arrayIndex(key Value) int {
	if key.isNumber() {
		if i := int(key.number()); float64(i) == key.number() && i > 0 {
			return i - 1
		}
	}
	return -1
}

// slot returns the place of a key's value, or nil if there is none.
func (t *Table) slot(key Value) *Value {
	if i := arrayIndex(key); uint(i) < uint(len(t.array)) {
		return &t.array[i]
	}
	if t.used == 0 {
		return nil
	}
	if i := t.find(normalized(key)); i >= 0 {
		return &t.nodes[i].value
	}
	return nil
}

// find returns the index of the node that has a normalized key, or -1.
func (t *Table) find(key Value) int {
	if t.used == 0 {
		return -1
	}
	link := t.nodes[int(key.hash())&(len(t.nodes)-1)].head
	for link != 0 && !t.nodes[link-1].key.sameKey(key) {
		link = t.nodes[link-1].next
	}
	return int(link - 1)
}

// field is slot for a constant string, which has its hash. It replaces an equal key with the constant, so that the next
// access finds them identical without comparing bytes.
func (t *Table) field(key Value) *Value {
	n := t.candidate(key)
	if n == nil {
		return nil
	}
	if !n.key.identical(key) {
		i := t.find(key)
		if i < 0 {
			return nil
		}
		n = &t.nodes[i]
		n.key = key
	}
	return &n.value
}

// candidate returns the first node whose key has the hash and the length of a string, which must have its hash. If
// there is none, the table does not have the string.
func (t *Table) candidate(key Value) *node {
	if nodes := t.nodes; len(nodes) > 0 {
		for link := nodes[int(key.stringHash())&(len(nodes)-1)].head; link != 0; {
			n := &nodes[link-1]
			if n.key.bits == key.bits {
				return n
			}
			link = n.next
		}
	}
	return nil
}

// set stores a value. If the table must grow, s meters that, unless it is nil.
func (t *Table) set(s *State, key, value Value) {
	if i := arrayIndex(key); uint(i) < uint(len(t.array)) {
		t.array[i] = value
		return
	}
	key = normalized(key)
	if i := t.find(key); i >= 0 {
		t.nodes[i].value = value
		return
	}
	t.insert(s, key, value)
}

// insert adds a normalized key that has no slot.
func (t *Table) insert(s *State, key, value Value) {
	if int(t.used) == len(t.nodes) {
		// Assigning nil to a missing number resizes a table in Redis, which shows in the length of one with holes. It
		// must not drop deleted entries, though, because a traversal may stand on one.
		if value.IsNil() && (!key.isNumber() || len(t.nodes) > smallPart || t.liveNodes(s) < len(t.nodes)) {
			return
		}
		t.makeRoom(s, key)
		if i := arrayIndex(key); uint(i) < uint(len(t.array)) {
			t.array[i] = value
			return
		}
	}
	t.appendNode(key, value)
}

// appendNode adds a normalized key to a hash part that has room for it.
func (t *Table) appendNode(key, value Value) { t.link(key, value, key.hash()) }

func (t *Table) link(key, value Value, hash uint32) {
	n, bucket := &t.nodes[t.used], &t.nodes[int(hash)&(len(t.nodes)-1)]
	t.used++
	n.key, n.value, n.next = key, value, bucket.head
	bucket.head = t.used
}

// Len returns the result of the # operator: an index whose value is not nil and is followed by nil, or 0. A table with
// holes has several; bisecting the array part first finds the one that Redis finds.
func (t *Table) Len() int {
	present, absent := 0, len(t.array)
	if absent > 0 && t.array[absent-1].IsNil() {
		for absent-present > 1 {
			if middle := int(uint(present+absent) / 2); t.array[middle-1].IsNil() {
				absent = middle
			} else {
				present = middle
			}
		}
		return present
	}
	if t.used == 0 {
		return len(t.array)
	}
	return t.lenBeyondArray()
}

func (t *Table) lenBeyondArray() int {
	present, absent := len(t.array), len(t.array)+1
	for !t.GetInt(absent).IsNil() {
		if absent >= 1<<30 { // the keys double; like Redis, prefer the first gap, but look for it only briefly
			for i := len(t.array) + 1; i <= len(t.array)+smallPart; i++ {
				if t.GetInt(i + 1).IsNil() {
					return i
				}
			}
		}
		if absent >= 1<<52 { // soon a number and its successor are the same key
			return absent
		}
		present, absent = absent, 2*absent
	}
	for absent-present > 1 {
		if middle := present + (absent-present)/2; t.GetInt(middle).IsNil() {
			absent = middle
		} else {
			present = middle
		}
	}
	return present
}

// Entry returns the first entry at or after a position, and the position that follows it. A traversal starts at
// position 0 and has ended when the key is nil. It visits the array part, and then the other keys in insertion order.
func (t *Table) Entry(position int) (key, value Value, next int) {
	for ; position < len(t.array); position++ {
		if v := t.array[position]; !v.IsNil() {
			return Int(position + 1), v, position + 1
		}
	}
	for ; position-len(t.array) < int(t.used); position++ {
		if n := &t.nodes[position-len(t.array)]; !n.value.IsNil() {
			return n.key, n.value, position + 1
		}
	}
	return Value{}, Value{}, position
}

// positionAfter returns where a traversal continues after a key, or -1 if the table has no slot for the key.
func (t *Table) positionAfter(key Value) int {
	if key.IsNil() {
		return 0
	}
	if i := arrayIndex(key); uint(i) < uint(len(t.array)) {
		return i + 1
	}
	if i := t.find(normalized(key)); i >= 0 {
		return len(t.array) + i + 1
	}
	return -1
}
