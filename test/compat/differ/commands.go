package main

import (
	"cmp"
	"strings"
)

// How replies of a command are compared. Sets and maps of RESP3 have no order anyway.
const (
	exact    = ""
	unsorted = "unsorted" // an array in any order
	pairs    = "pairs"    // an array of pairs in any order
	near     = "near"     // numbers that time has gone by for
	distant  = "distant"  // the same, if a fault may have delayed one of the servers
	aged     = "aged"     // descriptions of consumers, with times that have gone by
	placed   = "placed"   // descriptions of streams and groups: only the names and the last IDs
	size     = "size"     // chosen at random: the type and the number of items
	cursor   = "cursor"   // [cursor, items in any order], of a scan that takes one call
	cursors  = "cursors"  // the same of pairs
)

// kind is one line of forms.
type kind struct {
	name       string
	compare    string
	across     bool // keys may be of several slots
	form       form
	text       string     // of the form
	group      string     // the paragraph of forms that it is in, by its first command
	references references // those that have it
}

// Redis 8.8 replies twice to a SET with GET and a malformed digest, so no form has both.

// forms are the calls that are made, all equally often. "compare:" in front of one says how its replies are compared,
// "across:" that its keys may be of several slots, and a word of limitedTo which references have it.
var forms = kinds(`
get STR
get STR
set STR VALUE
set STR VALUE [ex TTL | px MILLIS | exat LATER | pxat LATERMS | keepttl] [nx | xx] [get]
setnx STR VALUE
setex STR TTL VALUE
psetex STR MILLIS VALUE
getset STR VALUE
getdel STR
getex STR [ex TTL | px MILLIS | exat AT | persist]
append STR VALUE
strlen STR
setrange STR COUNT VALUE
getrange STR INDEX INDEX
substr STR INDEX INDEX
incr STR
decr STR
incrby STR INT
decrby STR INT
incrbyfloat STR FLOAT
across: mget (STR | KEY)+
across: mset (STR VALUE)+
msetnx (STR VALUE)+
lcs STR STR [len | idx] [minmatchlen COUNT] [withmatchlen]
across: del KEY+
across: unlink KEY+
across: exists KEY+
across: touch KEY+
type KEY
expire KEY TTL [nx | xx | gt | lt]
pexpire KEY MILLIS [nx | xx | gt | lt]
expireat KEY AT [nx | xx | gt | lt]
pexpireat KEY ATMS [nx | xx | gt | lt]
persist KEY
near: ttl KEY
near: pttl KEY
near: expiretime KEY
near: pexpiretime KEY
rename KEY KEY
renamenx KEY KEY
copy KEY KEY [replace]
object encoding KEY
object refcount KEY
dbsize
unsorted: keys PATTERN
cursor: scan 0 count 1000 [match PATTERN] [type (string | hash | set | list | zset | stream | nothing)]
sort (LIST | SET | ZSET) [limit COUNT COUNT] [asc | desc] alpha [store LIST]
sort LIST [get #] [desc] [limit INDEX INDEX]
unsorted: sort LIST by nosort [get #]
sort SET [get #] [desc] [limit INDEX INDEX]
sort_ro (LIST | SET | ZSET) alpha [desc]

set STR TOKEN
newer: set STR TOKEN ifeq TOKEN [ex TTL | px MILLIS | exat LATER | pxat LATERMS | keepttl] [get] [nx | ifeq TOKEN | get | get]
redis8: set STR TOKEN ([get] ifne TOKEN | ifdeq DIGEST | ifdne DIGEST) [ex TTL | px MILLIS | exat LATER | pxat LATERMS | keepttl | xx | ifeq TOKEN]
redis8: delex STR (ifeq TOKEN | ifne TOKEN | ifdeq DIGEST | ifdne DIGEST | TOKEN TOKEN)
redis8: delex KEY
redis8: digest STR
newer: across: msetex (STR TOKEN)@ [nx | xx] [ex TTL | px MILLIS | exat LATER | pxat LATERMS | keepttl] [nx | xx]
near: ttl STR

hset HASH (FIELD VALUE)+
hset HASH MANYFIELDS
hset HASH (FIELD VALUE)+
hmset HASH (FIELD VALUE)+
hsetnx HASH FIELD VALUE
hget HASH FIELD
hmget HASH FIELD+
pairs: hgetall HASH
unsorted: hkeys HASH
unsorted: hvals HASH
hlen HASH
hexists HASH FIELD
hstrlen HASH FIELD
hdel HASH FIELD+
hincrby HASH FIELD INT
hincrbyfloat HASH FIELD FLOAT
size: hrandfield HASH [SIGNED [withvalues]]
cursors: hscan HASH 0 count 10000 [match PATTERN]
cursor: hscan HASH 0 count 10000 [match PATTERN] novalues
hexpire HASH TTL [nx | xx | gt | lt] fields FIELD@
redis8: hexpire HASH TTL fields FIELD@ (nx | xx | gt | lt)
hpexpire HASH MILLIS [nx | xx | gt | lt] fields FIELD@
hexpireat HASH AT [nx | xx | gt | lt] fields FIELD@
hpexpireat HASH ATMS [nx | xx | gt | lt] fields FIELD@
near: httl HASH fields FIELD@
near: hpttl HASH fields FIELD@
near: hexpiretime HASH fields FIELD@
near: hpexpiretime HASH fields FIELD@
hpersist HASH fields FIELD@
newer: hgetex HASH [ex TTL | px MILLIS | exat AT | pxat ATMS | persist] fields FIELD@
newer: hsetex HASH [fnx | fxx] [ex TTL | px MILLIS | exat AT | pxat ATMS | keepttl] fields (FIELD VALUE)@
newer: hsetex HASH (ex TTL | pxat LATERMS) [fnx | fxx] fields (FIELD VALUE)@
redis8: hgetex HASH [persist] fields FIELD@ (ex TTL | persist | fields FIELD@ | pxat ATMS)
redis8: hsetex HASH [fnx | keepttl] fields (FIELD MEMBER)@ (ex TTL | keepttl | fxx)
newer: hgetdel HASH fields FIELD@
rename HASH HASH
copy HASH HASH [replace]
eval RESTORING HASH HASH
exists HASH

sadd SET MEMBER+
sadd SET MEMBER+
srem SET MEMBER+
unsorted: smembers SET
sismember SET MEMBER
smismember SET MEMBER+
scard SET
smove SET SET MEMBER
unsorted: spop SET 10000
size: srandmember SET [SIGNED]
across: unsorted: sinter SET+
across: unsorted: sunion SET+
across: unsorted: sdiff SET+
across: sinterstore SET SET+
across: sunionstore SET SET+
across: sdiffstore SET SET+
sintercard COUNT SET+ [limit COUNT]
cursor: sscan SET 0 count 10000 [match PATTERN]

zadd ZSET (SCORE MEMBER)+
zadd ZSET [nx | xx] [gt | lt] [ch] (SCORE MEMBER)+
zadd ZSET [xx] incr SCORE MEMBER
zincrby ZSET SCORE MEMBER
zrem ZSET MEMBER+
zscore ZSET MEMBER
zmscore ZSET MEMBER+
zcard ZSET
zcount ZSET BOUND BOUND
zadd LEXICON (0 MEMBER)+
zadd LEXICON (0 MEMBER)+
zlexcount LEXICON LEX LEX
zrank ZSET MEMBER [withscore]
zrevrank ZSET MEMBER [withscore]
zrange ZSET INDEX INDEX [rev] [withscores]
zrange ZSET BOUND BOUND byscore [rev] [limit INDEX INDEX] [withscores]
zrange LEXICON LEX LEX bylex [rev] [limit INDEX INDEX]
zrevrange ZSET INDEX INDEX [withscores]
zrangebyscore ZSET BOUND BOUND [withscores] [limit INDEX INDEX]
zrevrangebyscore ZSET BOUND BOUND [withscores] [limit INDEX INDEX]
zrangebylex LEXICON LEX LEX [limit INDEX INDEX]
zrevrangebylex LEXICON LEX LEX [limit INDEX INDEX]
across: zrangestore ZSET ZSET BOUND BOUND byscore [rev] [limit INDEX INDEX]
across: zrangestore ZSET ZSET INDEX INDEX [rev]
zremrangebyrank ZSET INDEX INDEX
zremrangebyscore ZSET BOUND BOUND
zremrangebylex LEXICON LEX LEX
zpopmin ZSET [COUNT]
zpopmax ZSET [COUNT]
zmpop 2 ZSET ZSET (min | max) [count COUNT]
size: zrandmember ZSET [SIGNED [withscores]]
across: zunion 2 ZSET (ZSET | SET) [weights WEIGHT WEIGHT] [aggregate (sum | min | max)] [withscores]
across: zinter 2 ZSET (ZSET | SET) [weights WEIGHT WEIGHT] [aggregate (sum | min | max)] [withscores]
across: zdiff 2 ZSET ZSET [withscores]
across: zunionstore ZSET 2 ZSET (ZSET | SET) [weights WEIGHT WEIGHT] [aggregate (sum | min | max)]
across: zinterstore ZSET 2 ZSET ZSET [weights WEIGHT WEIGHT] [aggregate (sum | min | max)]
across: zdiffstore ZSET 2 ZSET ZSET
zintercard 2 ZSET ZSET [limit COUNT]
cursors: zscan ZSET 0 count 10000 [match PATTERN]
valkey: cursor: zscan ZSET 0 count 10000 [match PATTERN] noscores

rpush LIST MEMBER+
lpush LIST MEMBER+
rpushx LIST MEMBER+
lpushx LIST MEMBER+
lpop LIST [COUNT]
rpop LIST [COUNT]
llen LIST
lrange LIST INDEX INDEX
lrange LIST 0 -1
lindex LIST INDEX
lset LIST INDEX MEMBER
linsert LIST (before | after) MEMBER MEMBER
lrem LIST SIGNED MEMBER
ltrim LIST INDEX INDEX
lpos LIST MEMBER [rank SIGNED] [count COUNT] [maxlen COUNT]
lmove LIST LIST (left | right) (left | right)
rpoplpush LIST LIST
lmpop 2 LIST LIST (left | right) [count COUNT]

setbit BITS OFFSET BIT
setbit BITS OFFSET BIT
getbit BITS OFFSET
bitcount BITS [INDEX INDEX [bit | byte]]
valkey: bitcount BITS INDEX
bitpos BITS BIT [INDEX [INDEX [bit | byte]]]
across: bitop (and | or | xor) BITS BITS+
across: bitop not BITS BITS
bitfield BITS (get FIELDBY BITAT | set FIELDBY BITAT INT | incrby FIELDBY BITAT INT | overflow (wrap | sat | fail))+
bitfield_ro BITS (get FIELDBY BITAT)+

pfadd HLL MEMBER+
across: pfcount HLL+
pfmerge HLL HLL+

geoadd GEO [nx | xx] [ch] (LON LAT MEMBER)+
zrem GEO MEMBER+
across: del GEO+
geopos GEO MEMBER+
geodist GEO MEMBER MEMBER [UNIT]
geohash GEO MEMBER+
unsorted: geosearch GEO fromlonlat LON LAT (byradius RADIUS UNIT | bybox RADIUS RADIUS UNIT) [asc | desc] [withcoord] [withdist] [withhash]
unsorted: georadius GEO LON LAT RADIUS UNIT [withcoord] [withdist] [withhash] [asc | desc]
unsorted: georadiusbymember GEO MEMBER RADIUS UNIT [withdist]
geosearchstore GEO GEO fromlonlat LON LAT byradius RADIUS UNIT [storedist]

xadd STREAM ID (FIELD VALUE)+
xadd STREAM [nomkstream] [maxlen COUNT | minid ID] ID (FIELD VALUE)+
xlen STREAM
xrange STREAM FROM FROM [count COUNT]
xrevrange STREAM FROM FROM [count COUNT]
xdel STREAM ID+
xtrim STREAM (maxlen | minid) COUNT
xsetid STREAM ID
xread [count COUNT] streams STREAM (ID | LAST)
xgroup create STREAM GROUP (ID | $) [mkstream]
xgroup create STREAM GROUP 0 mkstream
xgroup setid STREAM GROUP ID
xgroup destroy STREAM GROUP
xgroup createconsumer STREAM GROUP CONSUMER
xgroup delconsumer STREAM GROUP CONSUMER
xreadgroup group GROUP CONSUMER [count COUNT] [noack] streams STREAM (> | > | > | > | ID | ID | LAST)
xack STREAM GROUP ID+
xpending STREAM GROUP
xclaim STREAM GROUP CONSUMER 0 ID+ justid
xautoclaim STREAM GROUP CONSUMER 0 ID [count COUNT] justid
aged: xinfo consumers STREAM GROUP

xadd STREAM NEARID FIELD MEMBER
xadd STREAM 9-* FIELD MEMBER
xgroup create STREAM GROUP 0 mkstream
xreadgroup group GROUP CONSUMER [count COUNT] streams STREAM >
xack STREAM GROUP NEARID+
xpending STREAM GROUP
xrange STREAM - LAST
redis8: xdelex STREAM (keepref | delref | acked | acked) ids NEARID@ [acked | ids NEARID@]
redis8: xdelex STREAM ids NEARID@
redis8: xackdel STREAM GROUP [keepref | delref | acked] ids NEARID@ [acked]
redis8: xtrim STREAM (maxlen | minid) COUNT (keepref | delref | acked) [delref]
redis8: xadd STREAM (keepref | delref | acked) (maxlen COUNT | minid NEARID) 9-* FIELD MEMBER
`)

func kinds(text string) (list []kind) {
	group := ""
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" {
			group = ""
			continue
		}
		k := kind{references: anyReference}
		for {
			word, rest, _ := strings.Cut(line, " ")
			if !strings.HasSuffix(word, ":") {
				break
			}
			if word == "across:" {
				k.across = true
			} else if r, ok := limitedTo[word]; ok {
				k.references = r
			} else {
				k.compare = strings.TrimSuffix(word, ":")
			}
			line = rest
		}
		k.name, _, _ = strings.Cut(line, " ")
		group = cmp.Or(group, k.name)
		k.form, k.text, k.group = parse(line), line, group
		list = append(list, k)
	}
	return list
}
