package main

import (
	"fmt"
	"strings"
)

// addLevel3 adds the stored forms of feature level 3, each in the sorted store and with later changes in the log.
func (d *dataset) addLevel3(s scenario) {
	d.addLevel3Forms()
	if s.switched {
		strong := &dataset{}
		strong.addCollections(5)
		strong.addLevel3Forms()
		if s.leavesHints() { // with two copies, the database may need the node that is down
			strong.early, strong.late = append(strong.early, strong.late...), nil
		}
		d.addDatabase(switchedDB, strong)
	}
	if !s.standalone {
		d.write("CONFLICTS POLICY SET price:* NEWEST")
		d.expect("[[price:* newest]]", "CONFLICTS POLICY LIST")
		d.policy = true
	}
	if !s.standalone && !s.leavesHints() { // COPY needs a majority of the owners
		d.addRowFile()
	}
	d.addCheckpoint()
}

func (d *dataset) addLevel3Forms() {
	d.addPagedCollections()
	d.addPatchedString()
	d.addTTLs()
}

// addDatabase adds another dataset, in a database of its own.
func (d *dataset) addDatabase(db int, other *dataset) {
	d.write("SELECT %d", db)
	d.early = append(d.early, other.early...)
	d.write("SELECT 0")
	d.writeLate("SELECT %d", db)
	d.late = append(d.late, other.late...)
	d.writeLate("SELECT 0")
	d.expect("OK", "SELECT %d", db)
	d.checks = append(d.checks, other.checks...)
	d.expect("OK", "SELECT 0")
	d.change("OK", "SELECT %d", db)
	d.changes = append(d.changes, other.changes...)
	d.change("OK", "SELECT 0")
}

// addPagedCollections adds collections of several pages each.
func (d *dataset) addPagedCollections() {
	const n = 100
	element := func(i int) string { return fmt.Sprint(i, strings.Repeat("e", 400)) }
	for i := range n {
		d.write("HSET paged:hash field%d %s", i, element(i))
		d.write("SADD paged:set %s", element(i))
		d.write("ZADD paged:zset %d %s", i, element(i))
		d.write("RPUSH paged:list %s", element(i))
		d.write("XADD paged:stream %d-1 field %s", i+1, element(i))
		if i > 0 {
			d.expect(element(i), "HGET paged:hash field%d", i)
			d.expect(1, "SISMEMBER paged:set %s", element(i))
			d.expect(i-1, "ZRANK paged:zset %s", element(i))
			d.expect(element(i), "LINDEX paged:list %d", i-1)
			d.expect(fmt.Sprintf("[[%d-1 [field %s]]]", i+1, element(i)), "XRANGE paged:stream %d %[1]d", i+1)
		}
	}
	d.write("HEXPIREAT paged:hash %d FIELDS 1 field50", expiry)
	d.expect([]int{expiry, -1}, "HEXPIRETIME paged:hash FIELDS 2 field50 field51")
	d.writeLate("HDEL paged:hash field0")
	d.writeLate("SREM paged:set %s", element(0))
	d.writeLate("ZPOPMIN paged:zset")
	d.writeLate("LPOP paged:list")
	d.writeLate("XDEL paged:stream 1-1")
	d.change(1, "HSET paged:hash new v")
	d.change(1, "SADD paged:set new")
	d.change(1, "ZADD paged:zset 50 new")
	d.change(n, "LPUSH paged:list new")
	d.change("1000-1", "XADD paged:stream 1000-1 field new")
	for _, length := range []string{"HLEN paged:hash", "SCARD paged:set", "ZCARD paged:zset", "LLEN paged:list",
		"XLEN paged:stream"} {
		d.expect(n-1, "%s", length)
		d.change(n, "%s", length)
	}
}

// addPatchedString adds a string that is changed in place.
func (d *dataset) addPatchedString() {
	const size, at = 64 << 10, 40_000
	value := []byte(strings.Repeat("s", size))
	d.write("SET patched %s", value)
	d.write("SETRANGE patched 10 early")
	d.write("EXPIREAT patched %d", expiry)
	d.writeLate("SETRANGE patched %d late", at)
	d.writeLate("APPEND patched end")
	copy(value[10:], "early")
	copy(value[at:], "late")
	value = append(value, "end"...)
	d.expect(string(value), "GET patched")
	d.expect(expiry, "EXPIRETIME patched")
	d.change(len(value), "SETRANGE patched %d new", at+2)
	copy(value[at+2:], "new")
	d.change(string(value), "GET patched")
}

// addTTLs adds TTLs of fields, and TTLs that were set apart from the values that they cover.
func (d *dataset) addTTLs() {
	d.write("HSET fields kept 1 expiring 2 expired 3 persisted 4 late 5")
	d.write("HEXPIREAT fields %d FIELDS 2 expiring persisted", expiry)
	d.write("HPEXPIRE fields 1 FIELDS 1 expired")
	d.writeLate("HPERSIST fields FIELDS 1 persisted")
	d.writeLate("HEXPIREAT fields %d FIELDS 1 late", expiry+1)
	d.expect([]int{-1, expiry, -2, -1, expiry + 1}, "HEXPIRETIME fields FIELDS 5 kept expiring expired persisted late")
	d.expect(4, "HLEN fields")
	d.expect("[1 2 <nil> 4 5]", "HMGET fields kept expiring expired persisted late")
	d.change(3, "HINCRBY fields expiring 1")
	d.change([]int{expiry}, "HEXPIRETIME fields FIELDS 1 expiring")

	d.write("INCR limited")
	d.write("EXPIREAT limited %d", expiry)
	d.writeLate("INCR limited")
	d.expect(2, "GET limited")
	d.expect(expiry, "EXPIRETIME limited")
	d.change(1, "PERSIST limited")
	d.change(-1, "TTL limited")

	d.write("SET session v EX 100000")
	d.writeLate("EXPIREAT session %d", expiry)
	d.expect("v", "GET session")
	d.expect(expiry, "EXPIRETIME session")
	d.change(1, "DEL session")
	d.change(missing, "GET session")
}

// addRowFile copies a collection that is too large for one entry of the log.
func (d *dataset) addRowFile() {
	const n = 70
	value := strings.Repeat("r", 32<<10)
	for i := range n {
		d.write("HSET {file}original field%d %s", i, value)
	}
	d.writeLate("COPY {file}original {file}copy")
	for _, key := range []string{"{file}original", "{file}copy"} {
		d.expect(n, "HLEN %s", key)
		for i := range n {
			d.expect(value, "HGET %s field%d", key, i)
		}
	}
	d.rowFile = true
}

// addCheckpoint overwrites a few keys until every node has had to move the earlier writes out of its log.
func (d *dataset) addCheckpoint() {
	const keys, rounds = 32, 12
	value := strings.Repeat("f", 64<<10)
	for i := range keys * rounds {
		d.write("SET filler:%d %s", i%keys, value)
	}
	for i := range keys {
		d.write("DEL filler:%d", i)
	}
	d.paged = true
}
