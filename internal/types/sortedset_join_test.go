package types

import "testing"

// The replies are those of redis-server 7.0.15.
func TestSortedSetsOfSeveralKeys(t *testing.T) {
	newStore(t).dialogue(`
		zadd {k}a 1 a 2 b 3 c => 3
		zadd {k}b 10 b 20 c 30 d => 3
		zunion 2 {k}a {k}b withscores => [a:1 b:12 c:23 d:30]
		zunion 2 {k}a {k}b => [a b c d]
		zinter 2 {k}a {k}b withscores => [b:12 c:23]
		zdiff 2 {k}a {k}b withscores => [a:1]
		zunion 2 {k}a {k}b weights 2 -1 withscores => [d:-30 c:-14 b:-6 a:2]
		zinter 2 {k}a {k}b aggregate max withscores => [b:10 c:20]
		zunion 2 {k}a {k}b aggregate min weights 1 0.1 withscores => [a:1 b:1 c:2 d:3]
		zintercard 2 {k}a {k}b => 2
		zintercard 2 {k}a {k}b limit 1 => 1
		zunionstore {k}c 2 {k}a {k}b => 4
		zrange {k}c 0 -1 withscores => [a:1 b:12 c:23 d:30]
		expire {k}c 100 => 1
		zinterstore {k}c 3 {k}a {k}b {k}c => 2
		ttl {k}c => -1
		zrange {k}c 0 -1 withscores => [b:24 c:46]
		zdiffstore {k}c 2 {k}a {k}a => 0
		exists {k}c => 0
		set {k}s text => OK
		zdiffstore {k}s 1 {k}a => 3
		type {k}s => zset
		zrangestore {k}s {k}b 0 0 rev => 1
		zrange {k}s 0 -1 withscores => [d:30]
		zrangestore {k}s {k}b 10 (30 byscore limit 0 5 => 2
		zrangestore {k}s {k}missing 0 -1 => 0
		exists {k}s => 0
		zmpop 2 {k}missing {k}a min => [{k}a [[a 1]]]
		zmpop 2 {k}missing {k}a max count 5 => [{k}a [[c 3] [b 2]]]
		zmpop 1 {k}a max => (nil)
		set {k}s text => OK
		zunion 1 {k}s => WRONGTYPE Operation against a key holding the wrong kind of value
		zmpop 1 {k}s min => WRONGTYPE Operation against a key holding the wrong kind of value
		zunion 0 {k}a => ERR at least 1 input key is needed for 'zunion' command
		zunionstore {k}c 0 {k}a => ERR at least 1 input key is needed for 'zunionstore' command
		zunion 3 {k}a => ERR syntax error
		zunion x {k}a => ERR value is not an integer or out of range
		zunion 1 {k}b weights x => ERR weight value is not a float
		zunion 1 {k}b aggregate x => ERR syntax error
		zdiff 1 {k}b weights 1 => ERR syntax error
		zunionstore {k}c 1 {k}b withscores => ERR syntax error
		zintercard 1 {k}b limit -1 => ERR LIMIT can't be negative
		zmpop 0 {k}b min => ERR numkeys should be greater than 0
		zmpop 1 {k}b x => ERR syntax error
		zmpop 1 {k}b min count 0 => ERR count should be greater than 0
		zrangestore {k}s {k}b 0 -1 withscores => ERR syntax error
		zunion 2 {k}b elsewhere => ` + ErrCrossSlot + `
	`)
}

func TestGeoCommandsOnSeveralKeys(t *testing.T) {
	newStore(t).dialogue(`
		geoadd {k}g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania => 2
		geosearchstore {k}h {k}g fromlonlat 15 37 byradius 200 km asc => 2
		zrange {k}h 0 -1 withscores => [Palermo:3479099956230698 Catania:3479447370796909]
		geosearchstore {k}h {k}g fromlonlat 15 37 byradius 100 km storedist => 1
		zcard {k}h => 1
		georadius {k}g 15 37 200 km store {k}h => 2
		georadius {k}g 15 37 200 km withdist store {k}h => ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD options
		geosearchstore {k}h {k}g fromlonlat 15 37 byradius 200 km withdist => ERR GEOSEARCHSTORE is not compatible with WITHDIST, WITHHASH and WITHCOORD options
		georadiusbymember {k}g Palermo 200 km desc withdist => [[Catania 166.2742] [Palermo 0.0000]]
		georadiusbymember {k}g Palermo 1 m storedist {k}h => 1
		zrange {k}h 0 -1 withscores => [Palermo:0]
	`)
}

func TestBitsOfSeveralKeys(t *testing.T) {
	newStore(t).dialogue(`
		set {k}x abc => OK
		set {k}y ab => OK
		bitop and {k}z {k}x {k}y => 3
		get {k}z => "ab\x00"
		bitop or {k}z {k}x {k}missing => 3
		get {k}z => "abc"
		bitop xor {k}z {k}x {k}y => 3
		bitop not {k}z {k}x => 3
		bitop not {k}z {k}x {k}y => ERR BITOP NOT must be called with a single source key.
		bitop x {k}z {k}x => ERR syntax error
		bitop and {k}z {k}missing => 0
		exists {k}z => 0
		zadd {k}g 1 a => 1
		bitop and {k}z {k}g => WRONGTYPE Operation against a key holding the wrong kind of value
	`)
}
