package main

// differences are all that are meant. Each says of which command, what redis-server answers, what shoal answers, and
// why. Where the two hold something else from there on, the world ends.
var differences = []*difference{
	meant(`object`, `\$"(raw|embstr|int)"`, `\$"(raw|embstr|int)"`,
		"OBJECT ENCODING of strings goes by the value, not by how it came about"),
	meant(`object`, `\$"(hashtable|skiplist|quicklist|listpack|listpackex)"`, `\$"(listpack|intset)"`,
		"OBJECT ENCODING of collections goes by what they hold, not by what they once held"),
	meant(`object`, `:\d+`, `:1`, "OBJECT REFCOUNT: small numbers are not shared"),
	meant(`.*`, `.*`, `-CROSSSLOT .*`,
		"scripts and commands that write several keys at once want them in one slot, as in Redis Cluster").ends(),
	meant(`x.*`, `.*`, `-ERR (Invalid stream ID|Unrecognized XCLAIM option '[ +-]).*`,
		"ids of streams with a blank or a sign before the number are refused").ends(),
	meant(`xgroup`, `-ERR unknown subcommand or wrong .*`, `-ERR unknown subcommand or wrong .*`,
		"XGROUP's errors name the subcommand in capitals, however it was written"),
	meant(`pf.*`, `.*`, `-INVALIDOBJ .*`,
		"estimates of distinct members that something else was written to are refused earlier").ends(),
	meant(`get.*|substr|(set|bit).*|lcs|append`,
		`.*`, `.*`, "PFCOUNT only reads, and keeps no estimate in the value").of(`p\d`).ends(),
	meant(`.*`, `.*HYLL.*`, `.*HYLL.*`, "the same, where the value is one of several").ends(),
	meant(`z.*|geo.*`, `.*`, `.*`,
		"the 16th and later digits of a few scores differ, and after Redis 7.4 those of coordinates").only(rounded),
	meant(`b?z.*`, `.*-0.*`, `.*`, "a stored score of -0 is 0, as in Redis's small sorted sets").only(unsignedZeros),
	meant(`set`, `.*`, `-ERR syntax error.*`, "SET refuses NX or XX after a comparison too, as Valkey does").
		with(`.* ifd?(eq|ne) .* [nx]x\b.*`).from(redis8).ends(),
	meant(`xread`, `-ERR Unbalanced .*`, `-ERR Unbalanced .*`, "XREAD's error about a missing ID is that of Redis 7.4").
		from(redis8),
	meant(`.*`, `-.* script: on @user_script.*`, `-.* script: \w+, on @user_script.*`,
		"the errors of scripts have Redis's wording and the script's SHA1").from(valkey9).only(errorCode),
	meant(`bitcount|georadiusbymember|msetex|scan|getex`, `-ERR .*`, `.*`,
		"bad arguments are treated as in Redis").from(valkey9).ends(),
	meant(`.*`, `-ERR .*`, `.*`, "hexadecimal numbers are valid, as in Redis").with(`.* 0x10\b.*`).from(valkey9).ends(),
	meant(`xread`, `_|\*nil|-ERR the stream last .*`, `.*`,
		"XREAD with + finds the last entry even if the last ID is larger, as in Redis 8").
		with(`.* \+`).from(redis74 | valkey9),
	meant(`bitcount`, `-ERR syntax error.*`, `:\d+|-WRONGTYPE .*`, "BITCOUNT takes a start alone, as in Valkey").
		with(`\S+ \S+ -?\d+`).from(redis74 | redis8),
	meant(`set`, `-ERR syntax error.*`, `.*`, "SET takes a repeated IFEQ, as Redis does").
		with(`.* ifeq .*ifeq .*`).from(valkey9).ends(),
	meant(`hp?expire(at)?`, `.*`, "-ERR The `numfields` .*",
		"HEXPIRE takes one condition, and has the errors of Redis 7.4").from(redis8 | valkey9).ends(),
	meant(`hp?expire(at)?`, "-ERR .*", `.*`, "the condition of HEXPIRE may follow the fields, as in Redis 8").
		with(`.* ([nx]x|[gl]t)`).from(redis74).ends(),
	meant(`hsetex`, `-ERR unknown argument: [nx]x.*`, `.*`, "HSETEX has Valkey's NX and XX").from(redis8).ends(),
	meant(`h[gs]etex`, `-ERR unknown argument: .*`, `-ERR unknown argument: .*`,
		"errors quote at most 128 bytes of an argument, as valid UTF-8").from(redis8),
	meant(`h(p?expire.*|p?ttl|persist|getex|setex|getdel)`, `-(ERR|WRONGTYPE) .*`, `-(ERR|WRONGTYPE) .*`,
		"the errors of hash field expiry are those of Redis").from(valkey9),
	meant(`h[gs]etex`, `-ERR .*`, `.*`, "options may follow the fields, as in Redis 8").from(valkey9).ends(),
	meant(`lset`, `\+OK`, `-ERR index out of range.*`, "an index near the smallest integer does not wrap around").
		with(`.* -922337203685477580\d .*`).ends(),
	meant(`lcs`, `.*`, `-ERR Insufficient memory, transient memory for LCS .*`,
		"LCS of long strings: its table may take 64 MiB, not proto-max-bulk-len"),
}
