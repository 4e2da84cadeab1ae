package coord

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// BenchmarkStep measures a batch of writes or reads on its coordinator, with the one reply that each needs. The figures
// are per batch, without the work of a store or a network.
func BenchmarkStep(b *testing.B) {
	for _, code := range []string{"set", "get"} {
		for _, n := range []int{1, 16, 256} {
			b.Run(fmt.Sprintf("%s/%d", strings.ToUpper(code), n), func(b *testing.B) {
				x := newCluster(nil)
				m := x.machines[a]
				m.cfg.MaxPending = 2 * n
				ops := make([]wire.Op, n)
				for i := range ops {
					ops[i] = wire.Op{
						Code: types.Named(code), Key: fmt.Appendf(nil, "key:%d", i), Args: [][]byte{make([]byte, 128)},
					}
				}
				var answers []wire.Message
				b.ReportAllocs()
				for b.Loop() {
					m.Exec(x.now, 1, ops)
					answers = answers[:0]
					for _, it := range m.Effects().Peers[0].Items {
						if it.Kind == wire.MsgWrite && it.ID != 0 {
							answers = append(answers, wire.Message{Kind: wire.MsgAck, ID: it.ID})
						} else if it.Kind == wire.MsgRead {
							answers = append(answers, wire.Message{
								Kind: wire.MsgRow, ID: it.ID, Flags: wire.FlagSame | wire.FlagInSync,
							})
						}
					}
					from := m.Effects().Peers[0].To
					m.Step(x.now, from, answers)
					if len(m.Effects().Done) != n {
						b.Fatalf("%d of %d done", len(m.Effects().Done), n)
					}
					m.Reset()
				}
			})
		}
	}
}
