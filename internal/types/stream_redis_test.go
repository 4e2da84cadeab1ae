package types

import (
	"flag"
	"fmt"
	"math/rand"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"shoal/test/resptest"
)

var redisAt = flag.String("redis", "", "compare streams with the redis-server 7.4 that listens there, whose keys "+
	"are deleted; with -update its answers are kept")

const (
	streamAnswers = "testdata/streams"
	streamSeeds   = 4 // seeds whose replies are recorded
	streamSteps   = 200
)

// Random commands on two streams get the replies of redis-server 7.4, in both protocols. The replies for a few seeds
// are recorded. With -redis, the test checks many more seeds against a real server.
func TestStreamsAnswerAsRedisDoes(t *testing.T) {
	if *redisAt == "" {
		text, err := os.ReadFile(streamAnswers)
		if err != nil {
			t.Fatal(err)
		}
		kept := strings.Split(string(text), "\n")
		for seed := range int64(streamSeeds) {
			for _, large := range []bool{false, true} {
				left := kept
				compareStreams(t, seed, large, func(int, string) string {
					want := left[0]
					left = left[1:]
					return want
				})
			}
			kept = kept[streamSteps:]
		}
		return
	}
	redis := dialRedis(t)
	redis("config|set stream-node-max-entries 100", 2)
	var kept []string
	// at 296 Redis leaves an entry that XTRIM MINID should take, after an XSETID to a smaller id
	for seed := range int64(250) {
		redis("FLUSHALL", 2)
		compareStreams(t, seed, seed%3 == 0, func(protocol int, command string) string {
			got := redis(command, protocol)
			if seed < streamSeeds {
				kept = append(kept, got)
			}
			return got
		})
	}
	if *update {
		if err := os.WriteFile(streamAnswers, []byte(strings.Join(kept, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func compareStreams(t *testing.T, seed int64, large bool, redis func(protocol int, command string) string) {
	t.Helper()
	s, r, protocol := newStore(t), rand.New(rand.NewSource(seed)), int(2+seed%2)
	s.large = large
	var said []string
	for range streamSteps {
		command := anyStreamCommand(r)
		said = append(said, command)
		var args [][]byte
		for _, w := range strings.Fields(command) {
			args = append(args, []byte(w))
		}
		code, key, reply := Named(string(args[0])), args[1], Reply{}
		args = args[1:]
		if code.Command().Across == nil {
			args = args[1:]
		}
		s.together(func(space *Space) { reply = space.Do(code, key, args) })
		got, want := timeless(code.Command().Name, protocolOf(reply, protocol)), redis(protocol, command)
		if got != want {
			t.Errorf("seed %d:\n%s\n got %s\nwant %s", seed, strings.Join(said[max(0, len(said)-25):], "\n"), got, want)
			return
		}
	}
}

// anyStreamCommand generates a command. It uses few names and IDs, so that commands collide.
func anyStreamCommand(r *rand.Rand) string {
	one := func(words string) string {
		list := strings.Split(words, ",")
		return list[r.Intn(len(list))]
	}
	maybe := func(percent int, words string) string {
		if r.Intn(100) < percent {
			return " " + words
		}
		return ""
	}
	id := func() string {
		if r.Intn(4) == 0 {
			return strconv.Itoa(r.Intn(40))
		}
		return fmt.Sprint(r.Intn(40), "-", r.Intn(3))
	}
	ids := func() string {
		list := id()
		for r.Intn(3) > 0 {
			list += " " + id()
		}
		return list
	}
	bound := func(all string) string { return one(all + "," + all + "," + id() + ",(" + id()) }
	key, group, consumer := one("{k}a,{k}a,{k}a,{k}b"), one("g,g,g,h"), one("x,y,zz")
	of := key + " " + group
	number := func(n int) string { return strconv.Itoa(r.Intn(n) - 1) }
	switch r.Intn(30) {
	case 0, 1, 2, 3, 4, 5:
		return "xadd " + key + maybe(10, "nomkstream") + maybe(10, "maxlen "+one("=,~")+" "+strconv.Itoa(r.Intn(12))) +
			maybe(5, "minid "+id()) + " " + one(id()+","+strconv.Itoa(r.Intn(40))+"-*") + " f " + number(9) +
			maybe(30, "g h")
	case 6:
		return "xdel " + key + " " + ids()
	case 7:
		return "xtrim " + key + " " + one("maxlen "+number(20)+",minid "+id()) + maybe(10, "limit 3")
	case 8, 9, 10:
		return "xgroup|create " + of + " " + one("$,0,"+id()) + maybe(60, "mkstream") +
			maybe(20, "entriesread "+number(9))
	case 11:
		return "xgroup|setid " + of + " " + one("$,0,+,"+id()) + maybe(30, "entriesread "+number(9))
	case 12:
		return one("xgroup|destroy " + of + ",xgroup|createconsumer " + of + " " + consumer + ",xgroup|delconsumer " +
			of + " " + consumer + ",del " + key)
	case 13, 14, 15, 16, 17:
		return "xreadgroup group " + group + " " + consumer + maybe(50, "count "+number(6)) + maybe(10, "noack") +
			" streams " + one(key+" >,"+key+" >,"+key+" "+id()+",{k}a {k}b > >,{k}b {k}a > 0")
	case 18:
		return "xread" + maybe(50, "count "+number(6)) + " streams " +
			one(key+" "+id()+","+key+" $,{k}a {k}b 0 "+id()+","+key+" >")
	case 19, 20:
		return "xack " + of + " " + ids()
	case 21, 22:
		return "xpending " + of +
			maybe(70, one("idle "+one("0,500000")+" ,,")+bound("-")+" "+bound("+")+" "+number(8)+maybe(30, consumer))
	case 23, 24:
		return "xclaim " + of + " " + consumer + " " + one("0,500000") + " " + ids() + maybe(40, "idle 1000000") +
			maybe(20, "retrycount "+number(9)) + maybe(30, "force") + maybe(30, "justid") + maybe(10, "lastid "+id())
	case 25:
		return "xautoclaim " + of + " " + consumer + " " + one("0,500000") + " " + bound("-") +
			maybe(40, "count "+number(5)) + maybe(30, "justid")
	case 26:
		return one("xinfo|stream " + key + ",xinfo|stream " + key + " full,xinfo|stream " + key + " full count " +
			number(4) + ",xinfo|groups " + key + ",xinfo|consumers " + of)
	case 27:
		return "xsetid " + key + " " + id() + maybe(30, "entriesadded "+number(30)+" maxdeletedid "+id())
	case 28:
		return one("xrange "+key+" "+bound("-")+" "+bound("+")+",xrevrange "+key+" "+bound("+")+" "+bound("-")) +
			maybe(30, "count "+number(5))
	}
	return one("xlen,type,exists") + " " + key
}

func protocolOf(r Reply, protocol int) string {
	var b []byte
	switch r.Form {
	case OK:
		b = []byte("+OK\r\n")
	case Int:
		b = appendInt(nil, r.Int)
	case Bulk:
		b = appendBulk(nil, r.Value)
	case Simple:
		b = fmt.Appendf(nil, "+%s\r\n", r.Value)
	case Error:
		b = fmt.Appendf(nil, "-%s\r\n", r.Err)
	case Tree:
		b = AppendTree(nil, r.Value, protocol)
	case Null:
		b = AppendTree(nil, appendNull(nil), protocol)
	default:
		b = r.Value
	}
	return strings.ReplaceAll(string(b), "\r\n", " ")
}

var (
	treeSizes = regexp.MustCompile(`radix-tree-(keys|nodes) :\d+`)
	unixTimes = regexp.MustCompile(`:\d{12,}`)
	idleTimes = regexp.MustCompile(`(\$4 idle :|\$8 inactive :|xpending.*?\$\d+ \d+-\d+ \$\d \w+ :)(\d+)`)
	pendings  = regexp.MustCompile(`(\*4 \$\d+ \d+-\d+ \$\d \w+ :)(\d+)`)
)

// timeless removes the parts of a reply that depend on timing or on how Redis stores streams.
func timeless(name, reply string) string {
	reply = treeSizes.ReplaceAllString(reply, "")
	reply = unixTimes.ReplaceAllString(reply, ":time")
	round := func(re *regexp.Regexp) {
		reply = re.ReplaceAllStringFunc(reply, func(s string) string {
			parts := re.FindStringSubmatch(s)
			ms, _ := strconv.Atoi(parts[2])
			return parts[1] + strconv.Itoa(ms/100_000)
		})
	}
	round(idleTimes)
	if name == "xpending" {
		round(pendings)
	}
	return reply
}

// dialRedis returns a function that sends commands to a redis-server.
func dialRedis(t *testing.T) func(command string, protocol int) string {
	c, err := resptest.Connect(t.Context(), *redisAt)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	c.KeepOrder = true
	spoken := 2
	ask := func(words []string) string {
		reply, err := c.Ask(words...)
		if err != nil {
			t.Fatal(err)
		}
		return strings.ReplaceAll(reply.Wire(), "\r\n", " ")
	}
	return func(command string, protocol int) string {
		if protocol != spoken {
			ask([]string{"hello", strconv.Itoa(protocol)})
			spoken = protocol
		}
		name, _, _ := strings.Cut(command, " ")
		return timeless(name, ask(strings.Fields(strings.Replace(command, "|", " ", 1))))
	}
}
