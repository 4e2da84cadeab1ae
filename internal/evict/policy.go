package evict

// Policy is a value of maxmemory-policy.
type Policy struct {
	Name     string
	By       Order
	Expiring bool // only keys with a TTL may be evicted
}

// Order is how a Policy chooses among keys.
type Order uint8

// The orders. Nothing is evicted with Refuse: then writes that may add data are refused.
const (
	Refuse Order = iota
	LRU
	LFU
	Random
	SoonestExpiry
)

// NoEviction is the default Policy.
var NoEviction = &Policy{Name: "noeviction"}

// Policies are the values of maxmemory-policy, in the order in which Redis lists them.
var Policies = []*Policy{
	{"volatile-lru", LRU, true}, {"volatile-lfu", LFU, true}, {"volatile-random", Random, true},
	{"volatile-ttl", SoonestExpiry, true},
	{"allkeys-lru", LRU, false}, {"allkeys-lfu", LFU, false}, {"allkeys-random", Random, false},
	NoEviction,
}
