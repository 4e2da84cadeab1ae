package conflict

// Kind says what the rivals of a conflict are. The values are stored and sent to other nodes.
type Kind uint8

// The kinds.
const (
	Value  Kind = iota // strings
	Field              // values of a hash field
	Score              // scores of a sorted set's member
	Item               // values of a list item
	Type               // values of different types
	Delete             // a value, and a deletion that had not seen it
)

var kindNames = [...]string{"value", "field", "score", "item", "type", "delete"}

func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return "unknown"
}

// KindNamed returns the kind with a name.
func KindNamed(name string) (_ Kind, ok bool) {
	for k := range kindNames {
		if kindNames[k] == name {
			return Kind(k), true
		}
	}
	return 0, false
}

// OfElement reports whether conflicts of the kind concern one element of a collection.
func (k Kind) OfElement() bool { return k == Field || k == Score || k == Item }

// Kinds is a set of kinds: bit n stands for Kind n.
type Kinds uint8

// With returns the set with one more kind.
func (s Kinds) With(k Kind) Kinds { return s | 1<<k }

// List returns the kinds in order.
func (s Kinds) List() (list []Kind) {
	for k := range Kind(len(kindNames)) {
		if s>>k&1 != 0 {
			list = append(list, k)
		}
	}
	return list
}

// Conflict is a set of concurrent writes of which reads show only one. Its JSON is a stored and a wire format.
type Conflict struct {
	Kind    Kind    `json:"Kind"`
	Element []byte  `json:"Element,omitempty"` // a field, a member or an item's position, if Kind.OfElement
	Rivals  []Rival `json:"Rivals"`            // the first is the one that reads show
}

// Rival is one side of a conflict. Its JSON is a stored and a wire format.
type Rival struct {
	ID      string `json:"ID"`              // a dot, or the type's name for a collection or a counter
	Value   []byte `json:"Value,omitempty"` // for a collection, a summary
	Deleted bool   `json:"Deleted,omitempty"`
	Written int64  `json:"Written"`          // Unix ms
	Expiry  int64  `json:"Expiry,omitempty"` // Unix ms; 0: none
}

// Channel begins the name of the channel that announces a key's conflicts. The database, "__:" and the key follow.
const Channel = "__conflict@"
