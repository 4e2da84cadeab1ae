package acl

import (
	"slices"
	"strings"
)

// Entry describes a command by the names that ACL rules use.
type Entry struct {
	Name       string // "get"; for a subcommand, only the part after the |
	Categories []string
	Sub        []Entry
}

// Catalog numbers the commands, so that a user's allowed commands can be stored as a bit set.
type Catalog struct {
	categories []string // in Redis's order
	list       []commandInfo
	byName     map[string]int // "config|get"
	open       bool           // see Open
}

type commandInfo struct {
	name       string
	parent     int // -1: none
	sub        []int
	categories uint64 // bit i stands for Catalog.categories[i]
}

// NewCatalog returns a catalog of commands. Generated rules list the commands in the given order.
func NewCatalog(categories []string, commands []Entry) *Catalog {
	c := &Catalog{categories: categories, byName: map[string]int{}}
	for _, e := range commands {
		parent := c.add(e.Name, -1, e.Categories)
		for _, s := range e.Sub {
			n := c.add(e.Name+"|"+s.Name, parent, s.Categories)
			c.list[parent].sub = append(c.list[parent].sub, n)
		}
	}
	return c
}

func (c *Catalog) add(name string, parent int, categories []string) int {
	n := len(c.list)
	x := commandInfo{name: name, parent: parent}
	for _, category := range categories {
		x.categories |= 1 << max(0, slices.Index(c.categories, category))
	}
	c.list, c.byName[name] = append(c.list, x), n
	return n
}

// Open returns a copy of the catalog with Redis's acl-pubsub-default applied: channels says whether new or reset users
// and selectors may use all channels.
func (c *Catalog) Open(channels bool) *Catalog {
	x := *c
	x.open = channels
	return &x
}

// Number returns the number of a command by its case-insensitive full name, or -1 if the command is unknown.
func (c *Catalog) Number(name string) int {
	if n, ok := c.byName[strings.ToLower(name)]; ok {
		return n
	}
	return -1
}

// category returns the bit of a category by its case-insensitive name, or 0 if the category is unknown.
func (c *Catalog) category(name string) uint64 {
	if i := slices.IndexFunc(c.categories, func(x string) bool { return strings.EqualFold(x, name) }); i >= 0 {
		return 1 << i
	}
	return 0
}

// set is a bit set of command numbers.
type set []uint64

func (c *Catalog) none() set { return make(set, (len(c.list)+63)/64) }

func (c *Catalog) all() set {
	s := c.none()
	for n := range c.list {
		s.put(n, true)
	}
	return s
}

func (s set) has(n int) bool { return n >= 0 && n/64 < len(s) && s[n/64]&(1<<(n%64)) != 0 }

func (s set) put(n int, in bool) {
	s[n/64] &^= 1 << (n % 64)
	if in {
		s[n/64] |= 1 << (n % 64)
	}
}
