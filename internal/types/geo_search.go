package types

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
)

// geoQuery holds the arguments of GEOSEARCH and related commands.
type geoQuery struct {
	area
	unit                              float64 // meters per unit of distance in the reply
	count                             int64   // maximum number of results; 0: no limit
	any                               bool    // return the first found, not the nearest
	nearest, farthest                 bool    // sort order: ASC or DESC
	withDist, withHash, withCoord     bool
	to                                []byte // the destination key; nil: none
	distances                         bool   // store distances as the scores
	byMember, byCoordinates, byRadius bool   // which options were given
}

// found is a member within the area.
type found struct {
	ranked
	point
	tile     int // index among the area's tiles
	distance float64
}

// searchKind describes the syntax of a search command.
type searchKind struct {
	from   searchFrom
	stores bool // STORE and STOREDIST are options; GEOSEARCHSTORE has only STOREDIST
}

type searchFrom uint8

const (
	fromOption      searchFrom = iota // FROMMEMBER or FROMLONLAT
	fromCoordinates                   // longitude and latitude come first, then the radius
	fromMember                        // a member comes first, then the radius
)

func geoSearch(kind searchKind) func(*Call) {
	return func(c *Call) {
		e, ok := c.read(causal.KindSortedSet)
		if !ok {
			return
		}
		var s geoQuery
		if errText := s.parse(c.Code.Command().Name, kind, c.Args, e); errText != "" {
			c.fail(errText)
			return
		}
		c.tree(s.reply(s.run(e)))
	}
}

// geoStore implements GEOSEARCHSTORE target source ..., and GEORADIUS and GEORADIUSBYMEMBER, which can also store.
func geoStore(kind searchKind) func(*Space, [][]byte) Reply {
	return func(s *Space, args [][]byte) Reply {
		var q geoQuery
		event := "georadiusstore"
		if kind.from == fromOption {
			q.to, args, event = args[0], args[1:], "geosearchstore"
		}
		if !s.Has(args[0]) {
			return Reply{Form: Error, Err: s.lack()}
		}
		var list []found
		r := s.On(args[0], func(c *Call) {
			e, ok := c.read(causal.KindSortedSet)
			if !ok {
				return
			}
			if errText := q.parse(c.Code.Command().Name, kind, args[1:], e); errText != "" {
				c.fail(errText)
				return
			}
			list = q.run(e)
		})
		switch {
		case r.Form == Error:
			return r
		case q.to == nil:
			return Reply{Form: Tree, Value: q.reply(list)}
		case !s.Has(q.to):
			return Reply{Form: Error, Err: s.lack()}
		}
		scores := make([]ranked, len(list))
		for i := range list {
			scores[i] = list[i].ranked
			if q.distances {
				scores[i].score = list[i].distance / q.unit
			}
		}
		return s.On(q.to, func(c *Call) { c.storeScores(scores, event) })
	}
}

// run returns the matching members in reply order. Members at the same distance, or all members if no order was
// requested, are ordered by tile and then by score.
func (s *geoQuery) run(e *elements) (list []found) {
	if e.len() == 0 {
		return nil
	}
	for i, x := range e.inTiles(s.tiles()) {
		p := pointOf(x.score)
		if distance, within := s.distance(p); within {
			list = append(list, found{x, p, i, distance})
		}
		if e.large && s.any && int64(len(list)) == s.count {
			break
		}
	}
	nearest := s.nearest || s.count > 0 && !s.any && !s.farthest
	slices.SortFunc(list, func(a, b found) int {
		return cmp.Or(cmp.Compare(a.tile, b.tile), a.ranked.compare(b.ranked))
	})
	if s.any && s.count < int64(len(list)) {
		list = list[:s.count]
	}
	if nearest || s.farthest {
		slices.SortStableFunc(list, func(a, b found) int {
			if nearest {
				return cmp.Compare(a.distance, b.distance)
			}
			return cmp.Compare(b.distance, a.distance)
		})
	}
	if s.count > 0 && s.count < int64(len(list)) {
		list = list[:s.count]
	}
	return list
}

// inTiles yields the members in any of the tiles, which have one size, each with the index of the first such tile. In a
// large set it examines no other members, and yields them by tile and then by score.
func (e *elements) inTiles(tiles []tile) func(yield func(int, ranked) bool) {
	return func(yield func(int, ranked) bool) {
		if !e.large {
			for _, x := range e.ranked(nil) {
				holds := func(c tile) bool { from, to := c.scores(); return from <= x.score && x.score < to }
				if i := slices.IndexFunc(tiles, holds); i >= 0 && !yield(i, x) {
					return
				}
			}
			return
		}
		for i, c := range tiles {
			if slices.Contains(tiles[:i], c) {
				continue
			}
			from, to := c.scores()
			rank := e.big.Rank(func(_ []byte, score float64) bool { return score >= from })
			for member, score := range e.big.ByScore(rank, false) {
				if score >= to {
					break
				}
				if !yield(i, ranked{member, score}) {
					return
				}
			}
		}
	}
}

// reply lists the members, each with the requested details.
func (s *geoQuery) reply(list []found) []byte {
	parts := 1
	for _, with := range [...]bool{s.withDist, s.withHash, s.withCoord} {
		if with {
			parts++
		}
	}
	b := appendArray(nil, len(list))
	for i := range list {
		x := &list[i]
		if parts > 1 {
			b = appendArray(b, parts)
		}
		b = appendBulk(b, x.member)
		if s.withDist {
			b = appendBulk(b, formatDistance(x.distance/s.unit))
		}
		if s.withHash {
			b = appendInt(b, int64(x.ranked.score))
		}
		if s.withCoord {
			b = appendPoint(b, x.point)
		}
	}
	return b
}

// parse reads the arguments after the key. If the key does not exist, it skips the member lookup but still validates
// the rest.
func (s *geoQuery) parse(name string, kind searchKind, args [][]byte, e *elements) (errText string) {
	switch kind.from {
	case fromCoordinates:
		if s.center, errText = parsePoint(args[0], args[1]); errText == "" {
			errText = s.parseRadius(args[2:])
		}
		args = args[4:]
	case fromMember:
		if errText = s.locate(e, args[0]); errText == "" && e.len() > 0 {
			errText = s.parseRadius(args[1:])
		}
		args = args[3:]
	}
	for errText == "" && len(args) > 0 {
		take := 1
		if !s.flag(args[0]) {
			if take, errText = s.option(kind, args[0], args[1:]); take == 0 {
				take, errText = s.shape(kind, args[0], args[1:], e)
			}
			if take == 0 {
				return errSyntax
			}
		}
		args = args[take:]
	}
	if errText == "" {
		errText = s.validate(name, kind)
	}
	return errText
}

// validate returns the error for missing or conflicting options.
func (s *geoQuery) validate(name string, kind searchKind) (errText string) {
	option := kind.from == fromOption
	switch {
	case s.to != nil && (s.withDist || s.withHash || s.withCoord):
		if option {
			return "ERR GEOSEARCHSTORE is not compatible with WITHDIST, WITHHASH and WITHCOORD options"
		}
		return "ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD options"
	case option && !s.byMember && !s.byCoordinates:
		return "ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for " + name
	case option && !s.byRadius && !s.box:
		return "ERR exactly one of BYRADIUS and BYBOX can be specified for " + name
	case s.any && s.count == 0:
		return "ERR the ANY argument requires COUNT argument"
	}
	return ""
}

// option parses an option with its arguments and returns the number of words consumed, or 0 if it does not know it.
func (s *geoQuery) option(kind searchKind, word []byte, args [][]byte) (words int, errText string) {
	option := kind.from == fromOption
	switch {
	case Is(word, "count") && len(args) > 0:
		var ok bool
		if s.count, ok = ParseInt(args[0]); !ok {
			return 2, errNotInteger
		} else if s.count <= 0 {
			return 2, "ERR COUNT must be > 0"
		}
		return 2, ""
	case kind.stores && option && Is(word, "storedist"):
		s.distances = true
		return 1, ""
	case kind.stores && !option && (Is(word, "store") || Is(word, "storedist")) && len(args) > 0:
		s.to, s.distances = args[0], Is(word, "storedist")
		return 2, ""
	}
	return 0, ""
}

// shape is like option, for the options that define the search area.
func (s *geoQuery) shape(kind searchKind, word []byte, args [][]byte, e *elements) (words int, errText string) {
	switch {
	case kind.from != fromOption:
		return 0, ""
	case Is(word, "frommember") && len(args) > 0 && !s.byCoordinates:
		s.byMember = true
		return 2, s.locate(e, args[0])
	case Is(word, "fromlonlat") && len(args) > 1 && !s.byMember:
		s.byCoordinates = true
		s.center, errText = parsePoint(args[0], args[1])
		return 3, errText
	case Is(word, "byradius") && len(args) > 1 && !s.box:
		s.byRadius = true
		return 3, s.parseRadius(args)
	case Is(word, "bybox") && len(args) > 2 && !s.byRadius:
		return 4, s.parseBox(args)
	}
	return 0, ""
}

func (s *geoQuery) flag(arg []byte) bool {
	switch {
	case Is(arg, "withdist"):
		s.withDist = true
	case Is(arg, "withhash"):
		s.withHash = true
	case Is(arg, "withcoord"):
		s.withCoord = true
	case Is(arg, "any"):
		s.any = true
	case Is(arg, "asc"):
		s.nearest, s.farthest = true, false
	case Is(arg, "desc"):
		s.nearest, s.farthest = false, true
	default:
		return false
	}
	return true
}

func (s *geoQuery) locate(e *elements, member []byte) (errText string) {
	if e.len() == 0 {
		return ""
	}
	value, ok := e.get(member)
	if !ok {
		return "ERR could not decode requested zset member"
	}
	s.center = pointOf(scoreOf(value))
	return ""
}

// parseRadius reads a number and a unit.
func (s *geoQuery) parseRadius(args [][]byte) (errText string) {
	radius, ok := parseDouble(args[0])
	switch {
	case !ok:
		return "ERR need numeric radius"
	case radius < 0:
		return "ERR radius cannot be negative"
	}
	s.unit, errText = parseUnit(args[1])
	s.radius = radius * s.unit
	return errText
}

// parseBox reads width, height and their unit.
func (s *geoQuery) parseBox(args [][]byte) (errText string) {
	width, ok1 := parseDouble(args[0])
	height, ok2 := parseDouble(args[1])
	switch {
	case !ok1:
		return "ERR need numeric width"
	case !ok2:
		return "ERR need numeric height"
	case width < 0 || height < 0:
		return "ERR height or width cannot be negative"
	}
	s.unit, errText = parseUnit(args[2])
	s.box, s.width, s.height = true, width*s.unit, height*s.unit
	return errText
}
