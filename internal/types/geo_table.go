package types

import "slices"

var geoCommands = []*Command{
	{Name: "geoadd", Code: 280 | Writes, Arity: -5, Flags: Grows, Keys: oneKey, Run: geoAdd, Help: Help{
		Summary: "Adds members with their coordinates to a geospatial index", Since: "3.2.0", Group: groupGeo,
		Complexity: perElement,
		ACL:        aclGeo, KeyFlags: keyUpdate,
		Args: []Argument{argKey, Choice("condition", Token("nx", "NX"), Token("xx", "XX")),
			optional(Token("change", "CH")),
			{Name: "longitude_latitude_member", Kind: "block", Flags: []string{"multiple"},
				Args: []Argument{double("longitude"), double("latitude"), argMember}}}}},
	{Name: "geopos", Code: 281, Arity: -2, Flags: LargeReply, Keys: oneKey, Run: geoEach(appendPoint, appendNullArray),
		Help: Help{
			Summary: "Returns the longitudes and latitudes of members", Since: "3.2.0", Group: groupGeo,
			Complexity: perElement,
			ACL:        aclGeo, KeyFlags: keyRead, Args: []Argument{argKey, argMembers}}},
	{Name: "geohash", Code: 282, Arity: -2, Flags: LargeReply, Keys: oneKey, Run: geoEach(appendGeohash, appendNull),
		Help: Help{
			Summary: "Returns the positions of members as geohashes", Since: "3.2.0", Group: groupGeo,
			Complexity: perElement,
			ACL:        aclGeo, KeyFlags: keyRead, Args: []Argument{argKey, argMembers}}},
	{Name: "geodist", Code: 283, Arity: -4, Keys: oneKey, Run: geoDistance, Help: Help{
		Summary: "Returns the distance between two members", Since: "3.2.0", Group: groupGeo, Complexity: perElement,
		ACL: aclGeo, KeyFlags: keyRead, Args: []Argument{argKey, text("member1"), text("member2"), optional(argUnit)}}},
	{Name: "geosearch", Code: 284, Arity: -7, Flags: LargeReply, Keys: oneKey, Run: geoSearch(searchKind{}), Help: Help{
		Summary: "Returns the members within a circle or a box", Since: "6.2.0", Group: groupGeo, Complexity: perRange,
		ACL: aclGeo, KeyFlags: keyRead, Args: append(append([]Argument{argKey}, argsArea...), argsFound...)}},
	{Name: "georadius_ro", Code: 285, Arity: -6, Flags: LargeReply, Keys: oneKey,
		Run: geoSearch(searchKind{from: fromCoordinates}), Help: Help{
			Summary: "Returns the members within a radius of a coordinate", Since: "3.2.10", Group: groupGeo,
			Complexity: perRange,
			ACL:        aclGeo, KeyFlags: keyRead,
			Args: append([]Argument{argKey, double("longitude"), double("latitude"), double("radius"), argUnit},
				argsFound...)}},
	{Name: "georadiusbymember_ro", Code: 286, Arity: -5, Flags: LargeReply, Keys: oneKey,
		Run: geoSearch(searchKind{from: fromMember}), Help: Help{
			Summary: "Returns the members within a radius of a member", Since: "3.2.10", Group: groupGeo,
			Complexity: perRange,
			ACL:        aclGeo, KeyFlags: keyRead,
			Args: append([]Argument{argKey, argMember, double("radius"), argUnit}, argsFound...)}},
	{Name: "geosearchstore", Code: 287 | Writes, Arity: -8, Flags: Stores | Grows | Narrows, Keys: twoKeys,
		Across: geoStore(searchKind{stores: true}), Help: Help{
			Summary: "Stores the members within a circle or a box in another key", Since: "6.2.0", Group: groupGeo,
			Complexity: perRange,
			ACL:        aclGeo, KeyFlags: keyOverwrite, OtherKeyFlags: keyRead,
			Args: slices.Concat([]Argument{{Name: "destination", Kind: "key"}, {Name: "source", Kind: "key"}},
				argsArea, argsOrder,
				[]Argument{optional(Token("storedist", "STOREDIST"))})}},
	{Name: "georadius", Code: 288 | Writes, Arity: -6, Flags: Stores | Grows | LargeReply, Keys: keyAndStore(6),
		Across: geoStore(searchKind{from: fromCoordinates, stores: true}), Help: Help{
			Summary: "Returns or stores the members within a radius of a coordinate", Since: "3.2.0", Group: groupGeo,
			Complexity: perRange,
			ACL:        aclGeo, KeyFlags: keyRead, OtherKeyFlags: keyOverwrite,
			Args: slices.Concat([]Argument{argKey, double("longitude"), double("latitude"), double("radius"), argUnit},
				argsFound, argsStore)}},
	{Name: "georadiusbymember", Code: 289 | Writes, Arity: -5, Flags: Stores | Grows | LargeReply, Keys: keyAndStore(5),
		Across: geoStore(searchKind{from: fromMember, stores: true}), Help: Help{
			Summary: "Returns or stores the members within a radius of a member", Since: "3.2.0", Group: groupGeo,
			Complexity: perRange,
			ACL:        aclGeo, KeyFlags: keyRead, OtherKeyFlags: keyOverwrite,
			Args: slices.Concat([]Argument{argKey, argMember, double("radius"), argUnit}, argsFound, argsStore)}},
}

const groupGeo = "geo"

func keyAndStore(options int) Keys {
	return Keys{First: 1, Last: 1, Step: 1, AfterOptions: "store storedist", Options: options}
}

var (
	aclGeo = []string{"geo"}

	argUnit = Argument{
		Name: "unit", Kind: "oneof",
		Args: []Argument{Token("m", "m"), Token("km", "km"), Token("ft", "ft"), Token("mi", "mi")},
	}
	argsArea = []Argument{
		{Name: "from", Kind: "oneof", Args: []Argument{
			{Name: "member", Kind: "string", Token: "FROMMEMBER"},
			{Name: "longitude_latitude", Kind: "block", Token: "FROMLONLAT", Args: []Argument{
				double("longitude"), double("latitude"),
			}}}},
		{Name: "by", Kind: "oneof", Args: []Argument{
			{Name: "circle", Kind: "block", Args: []Argument{
				{Name: "radius", Kind: "double", Token: "BYRADIUS"}, argUnit,
			}},
			{Name: "box", Kind: "block", Args: []Argument{
				{Name: "width", Kind: "double", Token: "BYBOX"}, double("height"), argUnit,
			}}}},
	}
	argsStore = []Argument{
		{Name: "key", Kind: "key", Token: "STORE", Flags: []string{"optional"}},
		{Name: "key", Kind: "key", Token: "STOREDIST", Flags: []string{"optional"}},
	}
	argsOrder = []Argument{
		Choice("order", Token("asc", "ASC"), Token("desc", "DESC")),
		{Name: "count", Kind: "block", Flags: []string{"optional"}, Args: []Argument{
			{Name: "count", Kind: "integer", Token: "COUNT"}, optional(Token("any", "ANY")),
		}},
	}
	argsFound = append(argsOrder[:2:2], optional(Token("withcoord", "WITHCOORD")),
		optional(Token("withdist", "WITHDIST")), optional(Token("withhash", "WITHHASH")))
)
