package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9/logging"
)

var errUsage = errors.New("want write, check or pause, and then flags")

func main() {
	logging.Disable()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	summary, err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "ledger:", err)
		os.Exit(1)
	}
	fmt.Println(summary)
}

func run(ctx context.Context, args []string) (summary string, err error) {
	if len(args) == 0 {
		return "", errUsage
	}
	var t target
	f := flag.NewFlagSet(args[0], flag.ContinueOnError)
	t.addFlags(f)
	journal := f.String("journal", "", "`file` with the outcome of each write")
	since := f.Int64("since", 0, "for pause: the beginning of the period, in Unix `ms`")
	limit := f.Duration("limit", 20*time.Second, "for pause: the longest acceptable `time` without an acknowledgement")
	if err := f.Parse(args[1:]); err != nil {
		return "", err
	}
	if args[0] == "write" {
		return "the writer has stopped", write(ctx, &t, *journal)
	}
	entries, err := readJournal(*journal)
	if err != nil {
		return "", err
	}
	switch args[0] {
	case "check":
		return check(ctx, &t, entries)
	case "pause":
		return judgePauses(entries, time.UnixMilli(*since), time.Now(), *limit)
	}
	return "", errUsage
}
