package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"

	"github.com/redis/go-redis/v9"

	"shoal/docs/examples/cart/shop"
)

func main() {
	at := flag.String("at", "127.0.0.1:6379", "client address of a node")
	flag.Parse()
	if err := run(context.Background(), redis.NewClient(&redis.Options{Addr: *at}), flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "cart:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, db *redis.Client, args []string) (err error) {
	var items []string
	switch {
	case len(args) == 1 && args[0] == "install":
		return shop.Install(ctx, db)
	case len(args) == 2 && args[0] == "show":
		items, err = shop.Items(ctx, db, args[1])
	case len(args) == 3 && args[0] == "add":
		items, err = shop.Add(ctx, db, args[1], args[2])
	case len(args) == 3 && args[0] == "remove":
		items, err = shop.Remove(ctx, db, args[1], args[2])
	default:
		err = errors.New("usage: cart [-at HOST:PORT] install | show USER | add USER ITEM | remove USER ITEM")
	}
	if err == nil {
		fmt.Println(items)
	}
	return err
}
