package stats

import (
	"sync"

	"shoal/resp"
)

// ActivityMeter keeps the commands of the last one to two seconds apart from earlier ones. It is safe for concurrent
// use.
type ActivityMeter struct {
	mu           sync.Mutex
	older, newer activitySample
}

type activitySample struct {
	at int64 // ms
	resp.Activity
}

// Add reads the counts if a sample is due. It must be called often.
func (m *ActivityMeter) Add(now int64, commands *resp.Table) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if now-m.newer.at >= rateWindow {
		m.older, m.newer = m.newer, activitySample{now, commands.Activity()}
	}
}

// Recent returns the commands of the last one to two seconds, and their rate.
func (m *ActivityMeter) Recent(now int64, commands *resp.Table) (recent resp.Activity, perSecond float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	from := m.older
	if from.at == 0 {
		from = m.newer
	}
	if from.at == 0 || now <= from.at {
		return recent, 0
	}
	recent = commands.Activity().Since(from.Activity)
	return recent, float64(recent.Calls) * 1000 / float64(now-from.at)
}
