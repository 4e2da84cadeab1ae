//go:build linux

package main

import "fmt"

// must is a figure that shoal is to keep below a limit.
type must struct {
	suite  string
	claim  string
	short  string // in the picture, if not the row's label
	group  string // bars of one group share a scale; "" is CPU per operation in terms of the reference
	unit   string
	limit  float64
	row    row
	figure func(*results) spread
}

// judged is a must with what was measured.
type judged struct {
	must
	spread
}

// verdict goes by the median.
func (j judged) verdict() string {
	switch {
	case j.n == 0:
		return "not measured"
	case j.median <= j.limit:
		return "met"
	}
	return "missed"
}

// label is the claim in short, beside the group's title.
func (m must) label() string {
	if m.short != "" {
		return m.short
	}
	return m.row.label()
}

// judge applies the suite's musts to what was measured.
func (r *results) judge() (all []judged) {
	for _, m := range musts {
		if m.suite == r.Suite {
			all = append(all, judged{m, m.figure(r)})
		}
	}
	return all
}

// cpuRatio is a must of CPU per operation in terms of the reference.
func cpuRatio(shape, op, mode string, limit float64) must {
	of := row{"shoal", cell{Data: small, Shape: shape, Op: op, Mode: mode}}
	return must{
		suite: "core", unit: "x", limit: limit, row: of,
		claim:  fmt.Sprintf("(%s) %s, %s client: CPU per operation, of redis-server's", shape, op, mode),
		figure: func(r *results) spread { return r.ratio(of, r.compared(of), cpuOf) },
	}
}

// elementRatio is cpuRatio of plain clients' operations on elements of collections.
func elementRatio(kind string, each int, shape, op string, limit float64) must {
	of := row{"shoal", cell{Data: collectionsOfSize(kind, each), Shape: shape, Op: op, Mode: plain}}
	return must{
		suite: "types", unit: "x", limit: limit, row: of, short: fmt.Sprintf("(%s) %s, %s", shape, op, of.cell.Data),
		claim:  fmt.Sprintf("(%s) %s, %s: CPU per operation, of redis-server's", shape, op, of.cell.Data),
		figure: func(r *results) spread { return r.ratio(of, r.compared(of), cpuOf) },
	}
}

func medianRatio(op, mode string, limit float64) must {
	of := row{"shoal", cell{Data: small, Shape: "c", Op: op, Mode: mode}}
	return must{
		suite: "core", group: "p50 latency of one client, of redis-server's", unit: "x", limit: limit, row: of,
		claim:  fmt.Sprintf("(c) %s, %s client: p50, of redis-server's", op, mode),
		figure: func(r *results) spread { return r.ratio(of, r.compared(of), p50Of) },
	}
}

func alwaysRatio(mode string, limit float64) must {
	write := cell{Data: small, Shape: "b", Op: "SET", Mode: mode}
	of, to := row{"shoal-always", write}, row{"redis-always", write.by(plain)}
	return must{
		suite: "core", group: "CPU per operation with appendfsync always, of redis-server's with always", unit: "x",
		limit: limit, row: of,
		claim:  fmt.Sprintf("always (b) SET, %s client: CPU per operation, of redis-server's with always", mode),
		figure: func(r *results) spread { return r.ratio(of, to, cpuOf) },
	}
}

func rateRatio(op, mode string, limit float64) must {
	of := row{"shoal", cell{Data: small, Shape: "rate", Op: op, Mode: mode}}
	return must{
		suite: "rate", group: "p99 latency at 10,000 operations a second, of redis-server's", unit: "x",
		limit: limit, row: of,
		claim:  fmt.Sprintf("10,000 %s a second, %s client: p99, of redis-server's", op, mode),
		figure: func(r *results) spread { return r.ratio(of, r.compared(of), p99Of) },
	}
}

func stopLatency(what string, m metric, limit float64) must {
	of := row{"shoal", cell{Data: small, Shape: "stop", Op: "50/50", Mode: plain}}
	return must{
		suite: "stop", group: "p99.9 latency while one of three nodes is paused for 100 ms in every second",
		unit:  "ms",
		limit: limit, row: of,
		short:  what,
		claim:  fmt.Sprintf("one node stops for 100 ms in every second: p99.9 of %s", what),
		figure: func(r *results) spread { return r.spread(of, m) },
	}
}

// generators are the first letters of shapes, by who asks in them.
var generators = map[string]string{"a": "cluster client", "r": "redis-benchmark"}

// growth compares nodes that have 50 clients each.
func growth(by, op string, limit float64) must {
	asks := func(system, clients string) row {
		return row{system, cell{Data: small, Shape: by + clients, Op: op, Mode: clustered}}
	}
	of, to := asks("shoal-9", "450"), asks("shoal", "150")
	return must{
		suite: "growth", group: "CPU per operation of nine nodes and 450 clients, of that of three and 150",
		unit: "x", limit: limit, row: of, short: op + ", " + generators[by],
		claim: fmt.Sprintf("9 nodes, 450 clients, %s, %s: CPU per operation, of 3 nodes' with 150",
			op, generators[by]),
		figure: func(r *results) spread { return r.ratio(of, to, cpuOf) },
	}
}

func growthRatio(by, op string, limit float64) must {
	of := row{"shoal-9", cell{Data: small, Shape: by + "450", Op: op, Mode: clustered}}
	return must{
		suite: "growth", unit: "x", limit: limit, row: of,
		claim:  fmt.Sprintf("9 nodes, 450 clients, %s, %s: CPU per operation, of redis-server's", op, generators[by]),
		figure: func(r *results) spread { return r.ratio(of, r.compared(of), cpuOf) },
	}
}

// asBefore allows an operation 3 % more CPU than the earlier program takes.
func asBefore(shape, op, mode string) must {
	c := cell{Data: small, Shape: shape, Op: op, Mode: mode}
	of, what := row{"shoal", c}, fmt.Sprintf("(%s) %s, %s client", shape, op, mode)
	return must{
		suite: "before", group: "CPU per operation, of the earlier program's", unit: "x", limit: 1.03, row: of,
		short: what, claim: what + ": CPU per operation, of the earlier program's",
		figure: func(r *results) spread { return r.ratio(of, row{earlier, c}, cpuOf) },
	}
}

// musts are the limits that the project has set itself.
var musts = []must{
	cpuRatio("a", "SET", clustered, 4.0),
	cpuRatio("a", "SET", plain, 4.0),
	cpuRatio("a", "GET", plain, 2.8),
	cpuRatio("b", "SET", clustered, 4.5),
	cpuRatio("b", "SET", plain, 4.0),
	cpuRatio("b", "GET", plain, 3.0),
	cpuRatio("a", "GET", clustered, 2.0),
	cpuRatio("b", "GET", clustered, 1.5),
	cpuRatio("b", "GET, R=1", clustered, 1.6),
	medianRatio("SET", plain, 2.5),
	medianRatio("SET", clustered, 2.5),
	medianRatio("GET", plain, 2.2),
	medianRatio("GET", clustered, 2.2),
	alwaysRatio(plain, 4.5),
	alwaysRatio(clustered, 4.5),
	{
		suite: "core", group: "Peak memory after loading 100,000 keys", unit: "MiB", limit: 400,
		short: "shoal, three nodes together",
		claim: "peak RSS of three nodes after loading 100,000 keys of 128 bytes", row: row{system: "shoal"},
		figure: func(r *results) spread { return r.loadedPeak("shoal", small) },
	},
	rateRatio("SET", plain, 3),
	rateRatio("SET", clustered, 3),
	rateRatio("GET", plain, 3),
	rateRatio("GET", clustered, 3),
	stopLatency("reads", readsP999Of, 20),
	stopLatency("writes", writesP999Of, 150),
	growth("a", "SET", 1.25),
	growth("r", "SET", 1.25),
	growthRatio("a", "GET", 2.2),
	growthRatio("r", "GET", 2.2),
	asBefore("a", "SET", plain),
	asBefore("a", "GET", plain),
	asBefore("a", "SET", clustered),
	asBefore("a", "GET", clustered),
	asBefore("b", "SET", plain),
	asBefore("b", "GET", plain),
	asBefore("b", "SET", clustered),
	asBefore("b", "GET", clustered),
	elementRatio("hash", 1000, "a", "HSET", 4.2),
	elementRatio("hash", 1000, "b", "HSET", 5),
	elementRatio("set", 1000, "a", "SADD", 4.2),
	elementRatio("set", 1000, "b", "SADD", 5),
	elementRatio("queue", 1000, "a", "LPUSH, RPOP", 4.2),
	elementRatio("queue", 1000, "b", "LPUSH, RPOP", 5),
	elementRatio("zset", 1000, "a", "ZADD", 4.5),
	elementRatio("zset", 1000, "b", "ZADD", 5.5),
	elementRatio("hash", 1000, "a", "HGET", 3),
	elementRatio("hash", 1000, "b", "HGET", 3.5),
	elementRatio("set", 1000, "a", "SISMEMBER", 3),
	elementRatio("set", 1000, "b", "SISMEMBER", 3.5),
	elementRatio("zset", 1000, "a", "ZSCORE", 3),
	elementRatio("zset", 1000, "b", "ZSCORE", 3.5),
	elementRatio("whole", 10, "a", "HGETALL", 3),
	elementRatio("whole", 1000, "a", "HGETALL", 2),
	elementRatio("zset", 1_000_000, "b", "ZADD", 2.5),
}
