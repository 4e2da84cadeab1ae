package shop

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"slices"

	"github.com/redis/go-redis/v9"
)

//go:embed merge.lua
var library string

// Install loads the merge function and applies it to all carts. An administrator does this once.
func Install(ctx context.Context, db *redis.Client) error {
	if err := db.FunctionLoadReplace(ctx, library).Err(); err != nil {
		return err
	}
	return db.Do(ctx, "CONFLICTS", "POLICY", "SET", "cart:*", "FUNCTION", "merge_carts").Err()
}

// Items returns the items in a user's cart.
func Items(ctx context.Context, db *redis.Client, user string) ([]string, error) {
	items := []string{}
	cart, err := db.Get(ctx, "cart:"+user).Bytes()
	if errors.Is(err, redis.Nil) {
		return items, nil
	} else if err != nil {
		return nil, err
	}
	err = json.Unmarshal(cart, &items)
	return items, err
}

// Add puts an item into a user's cart, and returns the cart.
func Add(ctx context.Context, db *redis.Client, user, item string) ([]string, error) {
	return change(ctx, db, user, func(items []string) []string { return append(items, item) })
}

// Remove takes an item out of a user's cart, and returns the cart.
func Remove(ctx context.Context, db *redis.Client, user, item string) ([]string, error) {
	return change(ctx, db, user, func(items []string) []string {
		return slices.DeleteFunc(items, func(other string) bool { return other == item })
	})
}

func change(ctx context.Context, db *redis.Client, user string, edit func([]string) []string) ([]string, error) {
	items, err := Items(ctx, db, user)
	if err != nil {
		return nil, err
	}
	items = edit(items)
	slices.Sort(items)
	items = slices.Compact(items)
	cart, err := json.Marshal(items)
	if err != nil {
		return nil, err
	}
	return items, db.Set(ctx, "cart:"+user, cart, 0).Err()
}
