package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"shoal/internal/conflict"
)

// errQuit ends a dialog at the user's request.
var errQuit = errors.New("quit")

// dialog is shoal conflicts resolve: it shows one conflict after another, and asks what to keep.
type dialog struct {
	cluster  *conflictClient
	in       *bufio.Reader
	out      io.Writer
	resolved int64
}

func newDialog(cluster *conflictClient, in io.Reader, out io.Writer) *dialog {
	return &dialog{cluster: cluster, in: bufio.NewReader(in), out: out}
}

func (d *dialog) run(ctx context.Context, keys []conflictedKey) (err error) {
	if len(keys) == 0 {
		return printKeys(d.out, nil)
	}
	for i := 0; i < len(keys) && err == nil; i++ {
		fmt.Fprintf(d.out, "Key %d of %d\n", i+1, len(keys))
		err = d.resolveKey(ctx, keys[i])
	}
	fmt.Fprintf(d.out, "Resolved %s.\n", counted(d.resolved, "conflict", "conflicts"))
	if errors.Is(err, errQuit) {
		return nil
	}
	return err
}

// resolveKey reads the key again after each write, which may have ended other conflicts or met a new rival.
func (d *dialog) resolveKey(ctx context.Context, key conflictedKey) error {
	type place struct {
		kind    conflict.Kind
		element string
	}
	skipped := map[place]bool{}
	for again := true; again; {
		seen, conflicts, err := d.cluster.get(ctx, key.db, key.name)
		if err != nil {
			return err
		}
		again = false
		for _, x := range conflicts {
			at := place{x.Kind, string(x.Element)}
			if skipped[at] {
				continue
			}
			printRivals(d.out, key.db, key.name, x, terminalWidth(d.out))
			id, merged, err := d.choose(ctx, x)
			if err != nil {
				return err
			}
			skipped[at] = id == ""
			if id != "" {
				if err := d.write(ctx, key, seen, id, merged); err != nil {
					return err
				}
				again = true
				break
			}
		}
	}
	return nil
}

// write sends a choice. If the node refuses it, the dialog goes on, so that the user can choose again.
func (d *dialog) write(ctx context.Context, key conflictedKey, seen, id string, merged []byte) error {
	switch kept, err := d.cluster.keep(ctx, key.db, key.name, seen, id, merged); {
	case errors.As(err, new(redis.Error)):
		fmt.Fprintf(d.out, "Failed: %s\n\n", printable(err.Error()))
	case err != nil:
		return err
	case kept:
		d.resolved++
		fmt.Fprint(d.out, "Written.\n\n")
	default:
		fmt.Fprint(d.out, "The key has changed meanwhile, so nothing was written.\n\n")
	}
	return nil
}

// choose asks until it gets a valid answer. The ID is empty if the user skips the conflict.
func (d *dialog) choose(ctx context.Context, x conflict.Conflict) (id string, merged []byte, err error) {
	mergeable, offer := x.Kind == conflict.Value || x.Kind.OfElement(), ""
	if mergeable {
		offer = "m to merge, "
	}
	for {
		answer, err := d.ask(ctx, fmt.Sprintf("Keep which (1-%d), or %ss to skip, q to quit? ", len(x.Rivals), offer))
		answer = strings.ToLower(strings.TrimSpace(answer))
		switch n, _ := strconv.Atoi(answer); {
		case err != nil:
			return "", nil, err
		case n >= 1 && n <= len(x.Rivals):
			return x.Rivals[n-1].ID, nil, nil
		case answer == "s":
			fmt.Fprintln(d.out)
			return "", nil, nil
		case answer == "q":
			return "", nil, errQuit
		case answer == "m" && mergeable:
			if merged, err = d.askValue(ctx); merged != nil || err != nil {
				return x.Rivals[0].ID, merged, err
			}
		}
	}
}

// askValue reads a value in the form in which values are shown. It returns nil if the user has entered none.
func (d *dialog) askValue(ctx context.Context) ([]byte, error) {
	text, err := d.ask(ctx, `Merged value (in "quotes" it may have escapes such as \n; nothing goes back): `)
	if err != nil || text == "" {
		return nil, err
	}
	if text[0] == '"' {
		if text, err = strconv.Unquote(text); err != nil {
			fmt.Fprintln(d.out, `That is not a valid quoted string. Inside the quotes, write " as \".`)
			return nil, nil
		}
	}
	return append([]byte{}, text...), nil
}

// ask reads one line. The end of the input and an interrupt both quit.
func (d *dialog) ask(ctx context.Context, prompt string) (string, error) {
	fmt.Fprint(d.out, prompt)
	line, err := interruptibly(ctx, func() (string, error) { return d.in.ReadString('\n') })
	if err != nil {
		fmt.Fprintln(d.out)
		return "", errQuit
	}
	return strings.TrimRight(line, "\r\n"), nil
}
