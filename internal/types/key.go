package types

import "shoal/internal/causal"

var keyCommands = []*Command{
	{Name: "del", Code: 80 | Writes, Arity: -2, Flags: InPlace, Keys: allKeys, Join: Sum, Run: del, Help: Help{
		Summary: "Removes keys and returns how many existed", Since: "1.0.0", Group: groupGeneric,
		Complexity: perKey,
		ACL:        aclKeyspace, Tips: tipsSum, KeyFlags: keyRemove, Args: []Argument{argKeys}}},
	{Name: "unlink", Code: 81 | Writes, Arity: -2, Flags: Fast | InPlace, Keys: allKeys, Join: Sum, Run: del,
		Help: Help{
			Summary: "Removes keys, the same as DEL", Since: "4.0.0", Group: groupGeneric, Complexity: perKey,
			ACL: aclKeyspace, Tips: tipsSum, KeyFlags: keyRemove, Args: []Argument{argKeys}}},
	{Name: "exists", Code: 82, Arity: -2, Flags: Fast | InPlace | Peeks, Keys: allKeys, Join: Sum, Run: exists,
		Help: Help{
			Summary: "Counts the keys that exist", Since: "1.0.0", Group: groupGeneric, Complexity: perKey,
			ACL: aclKeyspace, Tips: tipsSum, KeyFlags: keyLook, Args: []Argument{argKeys}}},
	{Name: "touch", Code: 83, Arity: -2, Flags: Fast | InPlace, Keys: allKeys, Join: Sum, Run: exists, Help: Help{
		Summary: "Counts the keys that exist, the same as EXISTS", Since: "3.2.1", Group: groupGeneric,
		Complexity: perKey,
		ACL:        aclKeyspace, Tips: tipsSum, KeyFlags: keyLook, Args: []Argument{argKeys}}},
	{Name: "type", Code: 84, Arity: 2, Flags: Fast | InPlace | Peeks, Keys: oneKey, Run: typeOf, Help: Help{
		Summary: "Returns the type of a key's value", Since: "1.0.0", Group: groupGeneric, Complexity: constant,
		ACL: aclKeyspace, KeyFlags: keyLook, Args: []Argument{argKey}}},
}

func del(c *Call) {
	c.int(0)
	if c.shown() != nil {
		deleteKey(c)
		c.event(GenericEvents, "del")
		c.int(1)
	}
}

func exists(c *Call) {
	c.int(0)
	if c.shown() != nil {
		c.int(1)
	}
}

func typeOf(c *Call) {
	name := "none"
	if v := c.shown(); v != nil {
		name = NameOf(v.Kind)
	}
	c.Reply = Reply{Form: Simple, Value: []byte(name)}
}

// NameOf returns the name that TYPE reports for a kind. Counters are strings.
func NameOf(k causal.Kind) string {
	if !k.Known() {
		return "unknown" // a later version of the program wrote it
	}
	return typeNames[k]
}

var typeNames = map[causal.Kind]string{
	causal.KindString:     "string",
	causal.KindCount:      "string",
	causal.KindOverCounts: "string",
	causal.KindHash:       "hash",
	causal.KindSet:        "set",
	causal.KindSortedSet:  "zset",
	causal.KindList:       "list",
	causal.KindStream:     "stream",
}
