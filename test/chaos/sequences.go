package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	sequencesPerWriter = 6
	stepsRemembered    = 40
)

// sequences are keys of which each has one client, that asks one thing after the other, each time through another node.
// So every single answer is known before it comes: what was set is read, DEL and EXPIRE say whether there was a key,
// and nothing goes back. Nodes that run with --strict must answer so, whatever fails; without it the wrong answers are
// only counted.
//
// Every third key is a hash of one field, which is set, read and deleted likewise.
//
// A write whose outcome is unknown may be applied at any later time. Its key is given up, and another takes its place.
type sequences struct {
	clients []*redis.Client
	names   []string
	strict  bool

	mu    sync.Mutex
	keys  [][]*sequence // by writer
	made  int
	wrong []string // with the key's history
	loose int      // wrong answers that were only counted
}

// sequence is what its client knows of a key.
type sequence struct {
	key     string
	hash    bool
	value   string // "": there is no such key
	expires bool   // in an hour or so
	steps   []string
}

func newSequences(clients []*redis.Client, names []string, writers int, strict bool) *sequences {
	g := &sequences{clients: clients, names: names, strict: strict}
	for range writers {
		var keys []*sequence
		for range sequencesPerWriter {
			keys = append(keys, g.fresh())
		}
		g.keys = append(g.keys, keys)
	}
	return g
}

func (*sequences) name() string { return "sequences" }

func (g *sequences) fresh() *sequence {
	g.made++
	return &sequence{key: fmt.Sprintf("sequence:%d", g.made), hash: g.made%3 == 0}
}

// request is one command about a key, without its name, and whether it may write.
type request struct {
	verb   string
	rest   []any
	writes bool
}

const hour = 3600

// requestOf chooses what to ask next.
func requestOf(r *rand.Rand, value string) request {
	switch n := r.IntN(100); {
	case n < 25:
		return request{"SET", []any{value}, true}
	case n < 30:
		return request{"SET", []any{value, "EX", hour}, true}
	case n < 45:
		return request{"DEL", nil, true}
	case n < 55:
		return request{"EXPIRE", []any{hour}, true}
	case n < 60:
		return request{"PERSIST", nil, true}
	case n < 65:
		return request{"EXISTS", nil, false}
	case n < 70:
		return request{"TTL", nil, false}
	}
	return request{"GET", nil, false}
}

// ofFields are the commands that do to a field what others do to a key.
var ofFields = map[string]string{"SET": "HMSET", "GET": "HGET", "DEL": "HDEL", "EXISTS": "HEXISTS"}

// ofField is the request, or a read, of a field, which has no end of its own.
func (q request) ofField() request {
	switch {
	case ofFields[q.verb] == "":
		return request{verb: "GET"}
	case len(q.rest) > 1:
		q.rest = q.rest[:1]
	}
	return q
}

// answer is what a request must be answered, and what the key is then.
func (s *sequence) answer(q request) (want string, then sequence) {
	then = *s
	is := map[bool]string{true: "1", false: "0"}
	switch q.verb {
	case "SET":
		then.value, then.expires = q.rest[0].(string), len(q.rest) > 1
		return "OK", then
	case "DEL":
		then.value, then.expires = "", false
		return is[s.value != ""], then
	case "EXPIRE":
		then.expires = s.value != ""
		return is[s.value != ""], then
	case "PERSIST":
		then.expires = false
		return is[s.expires], then
	case "EXISTS":
		return is[s.value != ""], then
	case "TTL":
		switch {
		case s.value == "":
			return "-2", then
		case s.expires:
			return "an hour", then
		}
		return "-1", then
	}
	if s.value == "" {
		return "nothing", then
	}
	return s.value, then
}

// ask sends a request and returns the answer in words.
func (s *sequence) ask(ctx context.Context, c *redis.Client, q request) (string, error) {
	words := []any{q.verb, s.key}
	if s.hash && ofFields[q.verb] != "" {
		words = []any{ofFields[q.verb], s.key, "field"}
	}
	answer, err := c.Do(ctx, append(words, q.rest...)...).Result()
	if errors.Is(err, redis.Nil) {
		return "nothing", nil
	}
	if seconds, ok := answer.(int64); ok && q.verb == "TTL" && seconds > hour/2 && seconds < hour*3/2 { // clocks differ
		return "an hour", nil
	}
	return fmt.Sprint(answer), err
}

// note remembers a step for the report.
func (s *sequence) note(sent time.Time, node string, q request, answer string) {
	if len(s.steps) == stepsRemembered {
		s.steps = s.steps[1:]
	}
	words := strings.TrimSpace(fmt.Sprintln(append([]any{q.verb}, q.rest...)...))
	s.steps = append(s.steps, fmt.Sprintf("%s-%s %s: %s -> %s",
		sent.Format("15:04:05.000"), time.Now().Format("05.000"), node, words, answer))
}

func (g *sequences) act(ctx context.Context, _ *redis.Client, writer int, r *rand.Rand) outcome {
	i, node := r.IntN(sequencesPerWriter), r.IntN(len(g.clients))
	s := g.keys[writer][i] // nobody else touches it while there are writers
	q := requestOf(r, fmt.Sprintf("w%d-%d", writer, r.Uint32()))
	if s.hash {
		q = q.ofField()
	}
	want, then := s.answer(q)
	sent := time.Now()
	got, err := s.ask(ctx, g.clients[node], q)
	o := outcomeOf(err)
	if err != nil {
		s.note(sent, g.names[node], q, err.Error())
	} else {
		s.note(sent, g.names[node], q, got)
	}
	then.steps = s.steps
	switch {
	case o == refused || o == unknown && !q.writes:
	case o == acknowledged && got == want:
		*s = then
	default:
		g.mu.Lock()
		defer g.mu.Unlock()
		if o == acknowledged {
			g.mistaken(s, want)
		}
		g.keys[writer][i] = g.fresh()
	}
	return o
}

// mistaken notes a wrong answer, which is the last step of the key.
func (g *sequences) mistaken(s *sequence, want string) {
	if !g.strict {
		g.loose++
		return
	}
	g.wrong = append(g.wrong, fmt.Sprintf("%s: want %q at the end of\n\t%s",
		s.key, want, strings.Join(s.steps, "\n\t")))
}

// check tells the wrong answers so far, and reads every key.
func (g *sequences) check(ctx context.Context, n *node) []string {
	var bad findings
	for _, what := range g.wrong {
		bad.add("%s", what)
	}
	g.wrong = nil
	for _, keys := range g.keys {
		for i, s := range keys {
			for _, q := range []request{{verb: "GET"}, {verb: "TTL"}} {
				want, _ := s.answer(q)
				sent := time.Now()
				got, err := s.ask(ctx, n.client, q)
				if err != nil {
					got = err.Error()
				}
				s.note(sent, n.Name, q, got)
				if got == want {
					continue
				}
				g.mistaken(s, want)
				keys[i] = g.fresh()
				break
			}
		}
	}
	for _, what := range g.wrong {
		bad.add("at rest, %s", what)
	}
	g.wrong = nil
	return bad.list()
}

func (*sequences) settle() {}

func (*sequences) tidy(context.Context, *redis.Client) []string { return nil } // it deletes all the time
