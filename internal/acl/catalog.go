package acl

import (
	"slices"
	"strings"
)

// Entry is a command as rules name it.
type Entry struct {
	Name       string // "get"; of a subcommand its own part
	Categories []string
	Sub        []Entry
}

// Catalog numbers the commands, so that what a user may run is a set of bits.
type Catalog struct {
	categories []string // in Redis's order
	list       []listed
	byName     map[string]int // "config|get"
	open       bool           // see Open
}

type listed struct {
	name       string
	parent     int // -1: none
	sub        []int
	categories uint64 // bits by Catalog.categories
}

// NewCatalog lists commands in the order in which rules are to name them.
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
	x := listed{name: name, parent: parent}
	for _, category := range categories {
		x.categories |= 1 << max(0, slices.Index(c.categories, category))
	}
	c.list, c.byName[name] = append(c.list, x), n
	return n
}

// Open is the catalog for rules under Redis's setting acl-pubsub-default: whether new users, selectors and those that
// are reset may use all channels.
func (c *Catalog) Open(channels bool) *Catalog {
	x := *c
	x.open = channels
	return &x
}

// Number is that of a command, by its full name in any case, and -1 for an unknown one.
func (c *Catalog) Number(name string) int {
	if n, ok := c.byName[strings.ToLower(name)]; ok {
		return n
	}
	return -1
}

// category is the bit of a category, by its name in any case, 0 for an unknown one.
func (c *Catalog) category(name string) uint64 {
	if i := slices.IndexFunc(c.categories, func(x string) bool { return strings.EqualFold(x, name) }); i >= 0 {
		return 1 << i
	}
	return 0
}

// set is commands, by their numbers.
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
	if s[n/64] &^= 1 << (n % 64); in {
		s[n/64] |= 1 << (n % 64)
	}
}
