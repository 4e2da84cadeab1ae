package commands

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
	"shoal/test/manual"
	"shoal/test/resptest"
)

// This test replays the redis-cli examples of the manual. Package manual describes their form.
func TestManualTranscripts(t *testing.T) {
	pages, err := manual.Pages(os.DirFS("../../.."))
	if err != nil {
		t.Fatal(err)
	}
	isTranscript := func(b manual.Block) bool { return b.Language == "console" }
	pages = slices.DeleteFunc(pages, func(p manual.Page) bool { return !slices.ContainsFunc(p.Blocks, isTranscript) })
	if len(pages) < 10 {
		t.Fatalf("only %d pages have transcripts", len(pages))
	}
	for _, page := range pages {
		t.Run(page.Path, func(t *testing.T) {
			for _, blocks := range byCluster(page.Blocks) {
				InBubble(t, func(t *testing.T, w *World) {
					r := &manualReader{t: t, w: w, placeholders: manual.Placeholders{}}
					for _, block := range blocks {
						r.follow(block)
					}
				})
			}
		})
	}
}

// byCluster splits the blocks of a page where the reader starts shoal dev again.
func byCluster(blocks []manual.Block) (parts [][]manual.Block) {
	starts := func(step string) bool { return strings.HasPrefix(step, "shoal dev") }
	first := 0
	for i, block := range blocks {
		if i > first && slices.ContainsFunc(block.Setup, starts) {
			parts, first = append(parts, blocks[first:i]), i
		}
	}
	return append(parts, blocks[first:])
}

// manualReader tries the examples of one page, from top to bottom.
type manualReader struct {
	t            *testing.T
	w            *World
	clients      []*resptest.Client // one for each node; nil until the cluster runs
	placeholders manual.Placeholders
}

func (r *manualReader) follow(block manual.Block) {
	switch block.Language {
	case "lua":
		load := []string{"FUNCTION", "LOAD", block.Text()}
		r.check(manual.Exchange{Place: block.Lines[0].Place, Args: load, Reply: []string{`"<library>"`}})
	case "console":
		setup, exchanges, err := block.Transcript()
		if err != nil {
			r.t.Fatal(err)
		}
		for _, step := range setup {
			r.prepare(step)
		}
		for _, e := range exchanges {
			r.check(e)
		}
	}
}

// prepare does what shoal dev does when it starts, or when the reader types cut or heal.
func (r *manualReader) prepare(step string) {
	const patience = 5 * time.Second
	flags, starts := strings.CutPrefix(step, "shoal dev")
	switch {
	case starts && r.clients == nil:
		r.startCluster(strings.Fields(flags))
	case step == "cut" && r.clients != nil:
		half := len(r.w.All) / 2
		for _, left := range r.w.All[:half] {
			for _, right := range r.w.All[half:] {
				r.w.Net.CutBoth(left.IP, right.IP)
			}
		}
		time.Sleep(patience)
	case step == "heal" && r.clients != nil:
		r.w.Net.HealAll()
		time.Sleep(patience)
	default:
		r.t.Fatalf("the step %q is unknown or out of order", step)
	}
}

func (r *manualReader) startCluster(args []string) {
	flags := flag.NewFlagSet("shoal dev", flag.ContinueOnError)
	nodes, isStandalone := flags.Int("nodes", 3, ""), flags.Bool("standalone", false, "")
	sites, delay := flags.String("sites", "", ""), flags.Duration("delay", 0, "")
	if err := flags.Parse(args); err != nil {
		r.t.Fatal(err)
	}
	if *sites != "" {
		r.w.ThreePerSite(*delay, strings.Split(*sites, ","))
	} else {
		r.startNodes(*nodes, *isStandalone)
	}
	r.w.AwaitReadiness(r.w.All...)
	for _, m := range r.w.All {
		conn, err := r.w.Dialer(Inside)(r.t.Context(), "tcp", ClientAddr(m.Name))
		if err != nil {
			r.t.Fatal(err)
		}
		c := resptest.NewClient(conn)
		r.w.AtEnd(c.Close)
		r.clients = append(r.clients, c)
	}
}

func (r *manualReader) startNodes(count int, isStandalone bool) {
	var names []string
	for i := range count {
		names = append(names, fmt.Sprint("n", i+1))
	}
	for _, name := range names {
		m := r.w.Machine(name, Bootstrapping(names...), func(o *node.Options) { o.Standalone = isStandalone })
		if err := m.Start(); err != nil {
			r.t.Fatal(err)
		}
	}
	for _, m := range r.w.All {
		m.Ready(20 * time.Second)
	}
	r.w.Together(5*time.Second, r.w.All...)
}

func (r *manualReader) check(e manual.Exchange) {
	if r.clients == nil {
		r.startCluster(nil)
	}
	if e.Node < 0 || e.Node >= len(r.clients) {
		r.t.Fatalf("%s: no node has this port", e.Place)
	}
	time.Sleep(100 * time.Millisecond) // a reader types, so each write is newer than the one before
	reply, err := r.clients[e.Node].Ask(r.placeholders.Fill(e.Args)...)
	if err != nil {
		r.t.Fatalf("%s: %v", e.Place, err)
	}
	if got := manual.Show(reply); !r.placeholders.Match(e.Reply, got) {
		r.t.Fatalf("%s: the reply is\n%s\nbut the page shows\n%s",
			e.Place, strings.Join(got, "\n"), strings.Join(e.Reply, "\n"))
	}
}
