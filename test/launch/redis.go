package launch

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
)

// AppendOnly are the arguments with which Redis is as durable as shoal is by default.
var AppendOnly = []string{"--appendonly", "yes", "--appendfsync", "everysec"}

// StartRedis starts a redis-server or valkey-server that takes no snapshots, with any further arguments, and waits
// until it answers. It gets a reserved port and a new data directory, unless the place names them.
func (g *Group) StartRedis(ctx context.Context, at Place, program string, args ...string) (*Process, error) {
	if _, err := exec.LookPath(program); err != nil {
		return nil, fmt.Errorf("%w: install it (Debian: apt-get install redis-server)", err)
	}
	if at.Addr == "" {
		port, err := g.Ports(1)
		if err != nil {
			return nil, err
		}
		at.Addr = Address(port)
	}
	host, port, err := net.SplitHostPort(at.Addr)
	if err != nil {
		return nil, err
	}
	name := g.nextName("redis")
	at.Data = cmp.Or(at.Data, filepath.Join(g.Dir, name))
	if err := os.MkdirAll(at.Data, 0o700); err != nil {
		return nil, err
	}
	p := g.Add(name, program, "--bind", host, "--port", port, "--dir", at.Data, "--save", "")
	p.Args = append(p.Args, args...)
	p.Place = at
	return p, p.Restart(ctx)
}
