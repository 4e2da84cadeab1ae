package node

import (
	"sync/atomic"

	"shoal/internal/process"
	"shoal/internal/stats"
	"shoal/resp"
)

// meter measures the node's throughput. It is safe for concurrent use.
type meter struct {
	server     *resp.Server
	clock      *process.Clock
	syncedRows atomic.Int64 // received by full syncs since the start
	rates      stats.RateMeter
	activity   stats.ActivityMeter
}

func (m *meter) sample() stats.Sample {
	st := m.server.Stats()
	return stats.Sample{
		At: m.clock.Now(), Commands: st.Commands.Load(), Input: st.BytesIn.Load(), Output: st.BytesOut.Load(),
		Synced: m.syncedRows.Load(),
	}
}

func (m *meter) record(syncedRows int64) {
	m.syncedRows.Store(syncedRows)
	now := m.sample()
	m.rates.Add(now)
	m.activity.Add(now.At, m.server.Commands())
}

func (m *meter) read() (rates stats.Throughput, peakMemory int64) {
	return m.rates.PerSecond(m.sample())
}
