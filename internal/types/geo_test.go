package types

import "testing"

// The replies are those of redis-server 7.0.15.
func TestGeoCommands(t *testing.T) {
	script(t, `
		geoadd g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania => 2
		geoadd g ch 13.5 38.2 Palermo 12.758489 38.788135 edge1 17.241510 38.788135 edge2 => 3
		geoadd g nx 1 1 Palermo => 0
		zscore g Palermo => 3479101704338477
		geoadd g 13.361389 38.115556 Palermo => 0
		geopos g Palermo missing => [[13.36138933897018433 38.11555639549629859] (nil)]
		geohash g Palermo Catania missing => [sqc8b49rny0 sqdtr74hyu0 (nil)]
		geodist g Palermo Catania => "166274.1516"
		geodist g Palermo Catania km => "166.2742"
		geodist g Palermo Catania FT => "545518.8700"
		geodist g Palermo missing => (nil)
		geodist missing a b => (nil)
		geodist g Palermo Catania x => ERR unsupported unit provided. please use M, KM, FT, MI
		geodist g Palermo Catania m m => ERR syntax error
		geoadd g 1 x a => ERR value is not a valid float
		geoadd g 1 86 a => ERR invalid longitude,latitude pair 1.000000,86.000000
		geoadd g nx xx 1 1 a => ERR syntax error
		geoadd g 1 1 a 1 => ERR syntax error
		geoadd g gt 1 1 a => ERR syntax error
		type g => zset
	`)
}

func TestGeoSearch(t *testing.T) {
	script(t, `
		geoadd g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania 12.758489 38.788135 edge1 17.241510 38.788135 edge2 => 4
		geosearch g fromlonlat 15 37 byradius 200 km asc => [Catania Palermo]
		geosearch g fromlonlat 15 37 bybox 400 400 km asc withdist => [[Catania 56.4413] [Palermo 190.4424] [edge2 279.7403] [edge1 279.7405]]
		geosearch g frommember Catania byradius 200 km desc count 2 withhash => [[Palermo 3479099956230698] [Catania 3479447370796909]]
		geosearch g fromlonlat 15 37 byradius 100 km withcoord => [[Catania [15.08726745843887329 37.50266842333162032]]]
		geosearch g fromlonlat 15 37 byradius 500 km count 1 any => [Palermo]
		geosearch missing frommember x byradius 1 m => []
		georadius_ro g 15 37 200 km withdist asc => [[Catania 56.4413] [Palermo 190.4424]]
		georadiusbymember_ro g Catania 100 km => [Catania]
		geosearch g frommember x byradius 1 m => ERR could not decode requested zset member
		geosearch g byradius 1 m byradius 2 m asc => ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for geosearch
		geosearch g fromlonlat 1 1 asc asc asc => ERR exactly one of BYRADIUS and BYBOX can be specified for geosearch
		geosearch g fromlonlat 1 1 byradius 1 m any => ERR the ANY argument requires COUNT argument
		geosearch g fromlonlat 1 1 byradius 1 m count 0 => ERR COUNT must be > 0
		geosearch g fromlonlat 1 1 byradius -1 m => ERR radius cannot be negative
		geosearch g fromlonlat 1 1 byradius x m => ERR need numeric radius
		geosearch g fromlonlat 1 1 bybox 1 -1 m => ERR height or width cannot be negative
		geosearch g fromlonlat 1 1 bybox 1 x m => ERR need numeric height
		geosearch g fromlonlat 1 1 byradius 1 m storedist => ERR syntax error
		georadius_ro g 200 37 200 km => ERR invalid longitude,latitude pair 200.000000,37.000000
	`)
}
