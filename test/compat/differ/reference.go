package main

import (
	"context"
	"errors"
	"regexp"
	"strconv"

	"shoal/test/resptest"
)

// references is a set of the servers that shoal can be compared with.
type references uint8

const (
	redis74 references = 1 << iota
	redis8             // 8.4 or later
	valkey9

	anyReference = redis74 | redis8 | valkey9
)

// limitedTo holds the marks of the forms that not every reference has.
var limitedTo = map[string]references{"newer:": redis8 | valkey9, "redis8:": redis8, "valkey:": valkey9}

var versionLine = regexp.MustCompile(`(?m)^(redis|valkey)_version:(\d+)\.(\d+)`)

var errOldReference = errors.New("the reference must be Redis 7.4, Redis 8.4 or later, or Valkey 9.1 or later: " +
	"name one with --redis (conda-forge has redis-server and valkey-server)")

// identify asks the server at an address which reference it is.
func identify(ctx context.Context, address string) (references, error) {
	c, err := resptest.Dial(ctx, address, 2)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	info, err := c.Do([][]string{{"info", "server"}})
	if err != nil {
		return 0, err
	}
	versions := map[string]int{}
	for _, match := range versionLine.FindAllStringSubmatch(info[0].Text, -1) {
		major, _ := strconv.Atoi(match[2])
		minor, _ := strconv.Atoi(match[3])
		versions[match[1]] = 100*major + minor
	}
	switch {
	case versions["valkey"] >= 901:
		return valkey9, nil
	case versions["redis"] >= 804:
		return redis8, nil
	case versions["redis"] == 704:
		return redis74, nil
	}
	return 0, errOldReference
}
