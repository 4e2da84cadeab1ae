package antientropy

import (
	"slices"

	"shoal/ring"
)

// An owner whose actor ID is below a horizon takes a new one. An operation that is in progress meanwhile takes the new
// actor's writes for those of another coordinator, and may end with an unknown outcome. So the Sealer waits for a
// moment without such operations.

// renewal is a replica that is to take a new actor ID.
type renewal struct {
	partition ring.Partition
	latest    int64 // when it does so even if it is busy
}

// wantRenewal queues the renewal of a replica's actor ID, to be done by the given time.
func (m *Sealer) wantRenewal(p ring.Partition, latest int64) {
	i := slices.IndexFunc(m.renewals, func(x renewal) bool { return x.partition == p })
	if i < 0 {
		m.renewals = append(m.renewals, renewal{p, latest})
		return
	}
	m.renewals[i].latest = min(m.renewals[i].latest, latest)
}

// renewOne gives the first replica that can have it a new actor ID.
func (m *Sealer) renewOne(now int64) {
	if len(m.renewals) == 0 || now < m.nextRenewal || m.store.Full() {
		return
	}
	i := slices.IndexFunc(m.renewals, func(x renewal) bool {
		return now >= x.latest || m.Writing == nil || !m.Writing(x.partition)
	})
	if i < 0 {
		return
	}
	p := m.renewals[i].partition
	m.renewals, m.nextRenewal = slices.Delete(m.renewals, i, i+1), now+m.cfg.RenewEvery
	if rep := m.store.Replica(p); rep != nil && !rep.Syncing && m.store.Renew(p) == nil {
		m.Stats.Renewed++
	}
}
