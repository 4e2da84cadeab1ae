package stats

import (
	"cmp"
	"reflect"
	"slices"

	"shoal/antientropy"
)

// ThreadLoad is what one of a node's executors has to do.
type ThreadLoad struct {
	Operations uint64 // of this node's clients, since its start
	DataBytes  int64
}

// AddExecutor adds the figures of another executor of the same node. What all executors know alike stays as it is.
func (s *Status) AddExecutor(x *Status) {
	s.ThreadLoads = append(s.ThreadLoads, x.ThreadLoads...)
	s.ClockOff, s.DiskFull = s.ClockOff || x.ClockOff, s.DiskFull || x.DiskFull
	s.DiskStalled, s.RepairThrottled = s.DiskStalled || x.DiskStalled, s.RepairThrottled || x.RepairThrottled
	s.PacePercent = min(s.PacePercent, x.PacePercent)
	s.addKeys(x)
	s.addWork(x)
	s.addRepair(x)
	s.Sites.add(&x.Sites)
}

func (s *Status) addKeys(x *Status) {
	for db := range s.Databases {
		s.Databases[db] = s.Databases[db].Plus(x.Databases[db])
		s.ConflictKeys[db] += x.ConflictKeys[db]
	}
	s.OwnKeys += x.OwnKeys
	s.DataBytes += x.DataBytes
	s.UnsavedWrites += x.UnsavedWrites
	s.Expired += x.Expired
	s.ExpiredFields += x.ExpiredFields
	s.Evicted += x.Evicted
	s.ConflictsDetected += x.ConflictsDetected
	s.Strong = append(s.Strong, x.Strong...)
}

func (s *Status) addWork(x *Status) {
	s.Pending += x.Pending
	s.FramesSent += x.FramesSent
	s.Combined += x.Combined
	s.Unsupported += x.Unsupported
	s.BackgroundReads += x.BackgroundReads
	s.ReadsPending += x.ReadsPending
	s.BlockingKeys += x.BlockingKeys
	s.BlockingGroupKeys += x.BlockingGroupKeys
	addCounters(&s.Coord, &x.Coord)
	addCounters(&s.StrongStats, &x.StrongStats)
}

func (s *Status) addRepair(x *Status) {
	if s.Replicas == 0 {
		s.CompareAgeMs = x.CompareAgeMs
	} else if x.Replicas > 0 {
		s.CompareAgeMs = antientropy.OlderAge(s.CompareAgeMs, x.CompareAgeMs)
	}
	s.Replicas += x.Replicas
	s.ReplicasInSync += x.ReplicasInSync
	s.CompareDue += x.CompareDue
	s.GCWaiting += x.GCWaiting
	s.PendingTransfers += x.PendingTransfers
	s.Retired += x.Retired
	addCounters(&s.Sync, &x.Sync)
	addCounters(&s.Compare, &x.Compare)
	addCounters(&s.Handoff, &x.Handoff)
	addCounters(&s.GC, &x.GC)
	addCounters(&s.Close, &x.Close)
	addCounters(&s.Seal, &x.Seal)
	addCounters(&s.FullSync, &x.FullSync)
	for _, t := range x.HintsFor {
		i := slices.IndexFunc(s.HintsFor, func(own HintTarget) bool { return own.Name == t.Name })
		if i < 0 {
			s.HintsFor = append(s.HintsFor, t)
			continue
		}
		addCounters(&s.HintsFor[i], &t)
	}
}

// addCounters adds each integer in a struct to the same field of another.
func addCounters[T any](sum, x *T) {
	addIntegers(reflect.ValueOf(sum).Elem(), reflect.ValueOf(x).Elem())
}

func addIntegers(sum, x reflect.Value) {
	switch {
	case sum.CanInt():
		sum.SetInt(sum.Int() + x.Int())
	case sum.CanUint():
		sum.SetUint(sum.Uint() + x.Uint())
	case sum.Kind() == reflect.Struct:
		for i := range sum.NumField() {
			addIntegers(sum.Field(i), x.Field(i))
		}
	}
}

// Plus returns the status of two parts of a database together.
func (d DatabaseStatus) Plus(x DatabaseStatus) DatabaseStatus {
	totalTTL := float64(d.AverageTTL)*float64(d.Expiring) + float64(x.AverageTTL)*float64(x.Expiring)
	sum := DatabaseStatus{
		Keys: d.Keys + x.Keys, Expiring: d.Expiring + x.Expiring, FieldTTLs: d.FieldTTLs + x.FieldTTLs,
	}
	switch {
	case d.Expiring == 0:
		sum.AverageTTL = x.AverageTTL
	case x.Expiring == 0:
		sum.AverageTTL = d.AverageTTL
	default:
		sum.AverageTTL = int64(totalTTL / float64(sum.Expiring))
	}
	return sum
}

func (s *SitesStatus) add(x *SitesStatus) {
	s.SentHome, s.RefusedHome = joinPrefixes(s.SentHome, x.SentHome), joinPrefixes(s.RefusedHome, x.RefusedHome)
	for _, other := range x.Others {
		if i := slices.IndexFunc(s.Others, func(own SiteStatus) bool { return own.Name == other.Name }); i >= 0 {
			s.Others[i].LagMs = max(s.Others[i].LagMs, other.LagMs)
			s.Others[i].Behind += other.Behind
		}
	}
}

// joinPrefixes returns the most frequent prefixes of two results of Prefixes.Top.
func joinPrefixes(a, b []PrefixCount) []PrefixCount {
	for _, x := range b {
		if i := slices.IndexFunc(a, func(own PrefixCount) bool { return own.Prefix == x.Prefix }); i >= 0 {
			a[i].Count += x.Count
		} else {
			a = append(a, x)
		}
	}
	slices.SortStableFunc(a, func(p, q PrefixCount) int { return cmp.Compare(q.Count, p.Count) })
	return a[:min(len(a), shownPrefixes)]
}
