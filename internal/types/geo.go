package types

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	"shoal/internal/causal"
)

// geoAdd is GEOADD key [NX | XX] [CH] longitude latitude member [longitude latitude member ...]. Locations are stored
// as members of a sorted set.
func geoAdd(c *Call) {
	var how zaddOptions
	args := c.Args
	for len(args) > 0 && !Is(args[0], "gt") && !Is(args[0], "lt") && !Is(args[0], "incr") && how.take(args[0]) {
		args = args[1:]
	}
	if len(args) == 0 || len(args)%3 != 0 || how.nx && how.xx {
		c.fail(errSyntax)
		return
	}
	pairs := make([][]byte, 0, len(args)/3*2)
	for ; len(args) > 0; args = args[3:] {
		p, errText := parsePoint(args[0], args[1])
		if errText != "" {
			c.fail(errText)
			return
		}
		pairs = append(pairs, AppendFloat(nil, p.score()), args[2])
	}
	c.addScores(how, pairs)
}

func parsePoint(lon, lat []byte) (p point, errText string) {
	var ok1, ok2 bool
	p.lon, ok1 = parseDouble(lon)
	p.lat, ok2 = parseDouble(lat)
	switch {
	case !ok1 || !ok2:
		return p, errNotFloat
	case !p.valid():
		return p, "ERR invalid longitude,latitude pair " + decimal(p.lon, 6) + "," + decimal(p.lat, 6)
	}
	return p, ""
}

func decimal(x float64, digits int) string {
	return strings.ToLower(strings.TrimPrefix(strconv.FormatFloat(x, 'f', digits, 64), "+"))
}

// geoEach replies with an array that has one item per requested member, or null for a missing member.
func geoEach(show func(b []byte, p point) []byte, null func(b []byte) []byte) func(*Call) {
	return func(c *Call) {
		e, ok := c.read(causal.KindSortedSet)
		if !ok {
			return
		}
		b := appendArray(nil, len(c.Args))
		for _, member := range c.Args {
			if value, ok := e.get(member); ok {
				b = show(b, pointOf(scoreOf(value)))
			} else {
				b = null(b)
			}
		}
		c.tree(b)
	}
}

// appendPoint appends the longitude and the latitude, each with up to 17 decimals.
func appendPoint(b []byte, p point) []byte {
	b = appendArray(b, 2)
	for _, x := range [...]float64{p.lon, p.lat} {
		b = append(b, ',')
		at := len(b)
		b = trimZeros(strconv.AppendFloat(b, x, 'f', 17, 64), at)
		if string(b[at:]) == "-0" {
			b = append(b[:at], '0')
		}
		b = append(b, '\r', '\n')
	}
	return b
}

func appendGeohash(b []byte, p point) []byte { return appendBulk(b, p.geohash()) }

// geoDistance is GEODIST key member1 member2 [unit].
func geoDistance(c *Call) {
	unit, errText := 1.0, ""
	switch {
	case len(c.Args) > 3:
		errText = errSyntax
	case len(c.Args) == 3:
		unit, errText = parseUnit(c.Args[2])
	}
	if errText != "" {
		c.fail(errText)
		return
	}
	e, ok := c.read(causal.KindSortedSet)
	if !ok {
		return
	}
	a, ok1 := e.get(c.Args[0])
	b, ok2 := e.get(c.Args[1])
	if ok1 && ok2 {
		c.bulk(formatDistance(pointOf(scoreOf(a)).distance(pointOf(scoreOf(b))) / unit))
	}
}

// parseUnit returns the length of a unit in meters.
func parseUnit(word []byte) (m float64, errText string) {
	switch string(bytes.ToLower(word[:min(len(word), 3)])) {
	case "m":
		return 1, ""
	case "km":
		return 1000, ""
	case "ft":
		return 0.3048, ""
	case "mi":
		return 1609.34, ""
	}
	return 0, errUnit
}

// formatDistance formats a distance with four decimals.
func formatDistance(x float64) []byte {
	parts := int64(math.RoundToEven(x * 10_000))
	text := strconv.AppendInt(nil, parts/10_000, 10)
	return append(append(text, '.'), strconv.Itoa(10_000 + int(parts%10_000))[1:]...)
}

// trimZeros removes trailing zeros from the fraction of the number that starts at offset from.
func trimZeros(b []byte, from int) []byte {
	if bytes.IndexByte(b[from:], '.') < 0 {
		return b
	}
	return bytes.TrimSuffix(bytes.TrimRight(b, "0"), []byte("."))
}
