package strong

import (
	"testing"

	"shoal/test/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }
