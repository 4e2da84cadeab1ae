package types

import "math"

// A location is stored as its member's score, a 52-bit geohash as in Redis: longitude and latitude are bisected 26
// times each, and their bits are interleaved. Explicit float64 conversions round each product, so that all processors
// compute the same scores.

// point is a location in degrees.
type point struct{ lon, lat float64 }

// The poles cannot be represented: latitudes are limited as in Web Mercator (EPSG:3857).
const (
	maxLon    = 180
	maxLat    = 85.05112878
	poleLat   = 90 // of standard geohashes
	fineSteps = 26
)

// tile is a cell of the map, which is divided into 2^steps by 2^steps cells. Both indexes count from the south-west.
type tile struct {
	lon, lat uint32
	steps    int
}

func (p point) valid() bool { return math.Abs(p.lon) <= maxLon && math.Abs(p.lat) <= maxLat }

// tile returns the tile that contains a point, on a map whose latitudes range from -top to top.
func (p point) tile(steps int, top float64) tile {
	size := float64(uint64(1) << steps)
	return tile{uint32((p.lon + maxLon) / (2 * maxLon) * size), uint32((p.lat + top) / (2 * top) * size), steps}
}

// score returns the geohash of the smallest tile that contains a point.
func (p point) score() float64 { return float64(p.tile(fineSteps, maxLat).bits()) }

// bits returns the tile's number among the tiles of its size.
func (c tile) bits() uint64 { return spread(c.lat) | spread(c.lon)<<1 }

// spread puts a zero before each bit.
func spread(x uint32) uint64 {
	v := uint64(x)
	v = (v | v<<16) & 0x0000ffff0000ffff
	v = (v | v<<8) & 0x00ff00ff00ff00ff
	v = (v | v<<4) & 0x0f0f0f0f0f0f0f0f
	v = (v | v<<2) & 0x3333333333333333
	return (v | v<<1) & 0x5555555555555555
}

// gather is the inverse of spread.
func gather(v uint64) uint32 {
	v &= 0x5555555555555555
	v = (v | v>>1) & 0x3333333333333333
	v = (v | v>>2) & 0x0f0f0f0f0f0f0f0f
	v = (v | v>>4) & 0x00ff00ff00ff00ff
	v = (v | v>>8) & 0x0000ffff0000ffff
	return uint32(v | v>>16)
}

// corner returns the south-west corner of a tile. The tile extends north and east to the next tile's corner.
func (c tile) corner() point {
	size := float64(uint64(1) << c.steps)
	return point{
		-maxLon + float64(float64(c.lon)/size*(2*maxLon)),
		-maxLat + float64(float64(c.lat)/size*(2*maxLat)),
	}
}

// opposite returns the north-east corner.
func (c tile) opposite() point { return tile{c.lon + 1, c.lat + 1, c.steps}.corner() }

// pointOf returns the center of the smallest tile for a score.
func pointOf(score float64) point {
	var v uint64
	if score >= 0 && score < 1<<63 {
		v = uint64(score)
	}
	c := tile{gather(v >> 1), gather(v), fineSteps}
	a, b := c.corner(), c.opposite()
	return point{
		max(-maxLon, min(maxLon, (a.lon+b.lon)/2)),
		max(-maxLat, min(maxLat, (a.lat+b.lat)/2)),
	}
}

// geohash returns the standard geohash string of a point. Its last character is always 0, because 52 bits do not reach
// that far.
func (p point) geohash() []byte {
	const alphabet = "0123456789bcdefghjkmnpqrstuvwxyz"
	v := p.tile(fineSteps, poleLat).bits()
	text := make([]byte, 11)
	for i := range 10 {
		text[i] = alphabet[v>>(47-5*i)&31]
	}
	text[10] = '0'
	return text
}

const earthRadius = 6372797.560856 // m, the quadratic mean

const degree = float64(math.Pi) / 180 // in radians

func radians(degrees float64) float64 { return degrees * degree }

// distance returns the distance in meters, by the haversine formula.
func (p point) distance(q point) float64 {
	v := math.Sin((radians(q.lon) - radians(p.lon)) / 2)
	if v == 0 {
		return latDistance(p.lat, q.lat)
	}
	u := math.Sin((radians(q.lat) - radians(p.lat)) / 2)
	a := float64(u*u) + float64(math.Cos(radians(p.lat))*math.Cos(radians(q.lat))*v*v)
	return 2 * earthRadius * math.Asin(math.Sqrt(a))
}

func latDistance(a, b float64) float64 { return earthRadius * math.Abs(radians(b)-radians(a)) }

// area is the search area: a circle, or a box whose sides are great circles.
type area struct {
	center        point
	box           bool
	radius        float64 // m
	width, height float64 // m
}

// distance returns a point's distance from the center in meters, if the point is within the area.
func (a *area) distance(p point) (m float64, within bool) {
	if !a.box {
		m = a.center.distance(p)
		return m, m <= a.radius
	}
	if latDistance(p.lat, a.center.lat) > a.height/2 || p.distance(point{a.center.lon, p.lat}) > a.width/2 {
		return 0, false
	}
	return a.center.distance(p), true
}

// bounds returns the corners, in degrees, of a box that contains the area.
func (a *area) bounds() (low, high point) {
	width, height := a.radius, a.radius
	if a.box {
		width, height = a.width/2, a.height/2
	}
	up := height / earthRadius / degree
	far := a.center.lat + up // where meridians are closer to each other
	if a.center.lat < 0 {
		far = a.center.lat - up
	}
	aside := width / earthRadius / math.Cos(radians(far)) / degree
	return point{a.center.lon - aside, a.center.lat - up}, point{a.center.lon + aside, a.center.lat + up}
}

// steps returns the finest tile size at which the center's tile and its neighbors cover the area.
func (a *area) steps() int {
	const mercatorMax = 20037726.37
	reach := a.radius
	if a.box {
		reach = math.Sqrt(float64(a.width/2*(a.width/2)) + float64(a.height/2*(a.height/2)))
	}
	if reach == 0 {
		return fineSteps
	}
	steps := 1
	for ; reach < mercatorMax; reach *= 2 {
		steps++
	}
	steps -= 2
	if lat := math.Abs(a.center.lat); lat > 80 {
		steps -= 2
	} else if lat > 66 {
		steps--
	}
	return max(1, min(fineSteps, steps))
}

// tiles returns the tiles that may overlap the area, in Redis's order: the center's tile, then its neighbors to the
// north, south, east, west, north-east, north-west, south-east and south-west.
func (a *area) tiles() []tile {
	low, high := a.bounds()
	c := a.center.tile(a.steps(), maxLat)
	if c.steps > 1 && (c.moved(0, 1).opposite().lat < high.lat || c.moved(0, -1).corner().lat > low.lat ||
		c.moved(1, 0).opposite().lon < high.lon || c.moved(-1, 0).corner().lon > low.lon) {
		c = a.center.tile(c.steps-1, maxLat)
	}
	from, to := c.corner(), c.opposite()
	list := []tile{c}
	for _, way := range [...]struct{ east, north int }{
		{0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1},
	} {
		useless := way.north < 0 && from.lat < low.lat || way.north > 0 && to.lat > high.lat ||
			way.east < 0 && from.lon < low.lon || way.east > 0 && to.lon > high.lon
		next := c.moved(way.east, way.north)
		if (c.steps < 2 || !useless) && (len(list) == 1 || next != list[len(list)-1]) {
			list = append(list, next)
		}
	}
	return list
}

// moved returns a neighboring tile. The map wraps around at its edges.
func (c tile) moved(east, north int) tile {
	mask := uint32(1)<<c.steps - 1
	if east != 0 {
		c.lon = (c.lon + uint32(east)) & mask
	}
	if north != 0 {
		c.lat = (c.lat + uint32(north)) & mask
	}
	return c
}

// scores returns the range of scores of the points in the tile.
func (c tile) scores() (from, to float64) {
	shift := 2 * (fineSteps - c.steps)
	return float64(c.bits() << shift), float64((c.bits() + 1) << shift)
}
