package follow

import (
	"context"
	"fmt"

	"shoal/internal/tool/remote"
)

// destination is the cluster that an import writes to. A state of release 0.3.0 has none.
type destination struct {
	Addr string `json:"addr"`
	ID   string `json:"id,omitempty"` // "": the user may not ask for it
}

func destinationAt(ctx context.Context, target remote.Options) destination {
	info, _ := remote.Snapshots{Options: target}.Info(ctx) // a failure leaves the ID unknown
	return destination{Addr: target.Addr, ID: info.ID}
}

// refuseOther fails if an address is known to belong to another cluster.
func (d destination) refuseOther(ctx context.Context, dir string, target remote.Options) error {
	if d.ID == "" || d.Addr == target.Addr {
		return nil
	}
	if other := destinationAt(ctx, target); other.ID == "" || other.ID == d.ID {
		return nil
	}
	return fmt.Errorf("the import in %s writes to the cluster at %s, and %s belongs to another: correct --at or "+
		"--state", dir, d.Addr, target.Addr)
}

// CheckTarget fails if the import in a state directory is known to write to another cluster.
func CheckTarget(ctx context.Context, dir string, target remote.Options) error {
	s, err := readState(dir)
	if err != nil {
		return err
	}
	return s.Target.refuseOther(ctx, dir, target)
}
