package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// startServers are the units that write a redis.conf of their own and start a redis-server with it.
var startServers = []string{"unit/acl", "unit/acl-v2", "unit/auth"}

// disguised is what they start. A file of Redis's in the folder makes shoal take one inside, where the unit's logs do
// not lie; and the unit waits for two lines of Redis's log.
const disguised = `#!/bin/bash
echo " PID: $$"
dir=$(sed -n 's/^dir //p' "$1" 2>/dev/null)
[[ -z $dir ]] || : >>"$dir/dump.rdb"
exec '%s' serve "$@" 2> >(exec sed -u 's/msg=ready/Ready to accept connections/')
`

// disguise makes a folder like that of Redis's sources, with shoal in the place of redis-server.
func disguise(dir, folder, shoal string) (string, error) {
	shoal, err := filepath.Abs(shoal)
	if err != nil {
		return "", err
	}
	folder, err = filepath.Abs(folder)
	if err != nil {
		return "", err
	}
	out := filepath.Join(dir, "disguise")
	if err := os.RemoveAll(out); err != nil {
		return "", err
	}
	if err := os.MkdirAll(filepath.Join(out, "src"), 0o700); err != nil {
		return "", err
	}
	for _, name := range []string{"runtest", "tests", "src/redis-cli", "src/redis-benchmark"} {
		err = errors.Join(err, os.Symlink(filepath.Join(folder, name), filepath.Join(out, name)))
	}
	return out, errors.Join(err,
		os.WriteFile(filepath.Join(out, "src/redis-server"), fmt.Appendf(nil, disguised, shoal), 0o700))
}
