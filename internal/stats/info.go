package stats

import (
	"fmt"
	"slices"
	"strings"

	"shoal/resp"
)

// HasSection reports whether the metric table has fields in a section of INFO.
func HasSection(section string) bool {
	return slices.ContainsFunc(table, func(x metric) bool { return x.section == section })
}

// Info returns the node's fields of a section of INFO. Counters count from since, which may be nil.
func Info(section string, st *Status, since *Baseline) []resp.InfoField {
	if section == "keyspace" {
		return keyspace(st)
	}
	if section == "strong" {
		return strongInfo(st, since)
	}
	if section == SitesSection {
		return sitesInfo(st, since)
	}
	fields := append(infoOf(section, st, since), legacyInfo(section, st, since)...)
	if section == "ring" {
		for _, d := range st.SettingsDiffer {
			fields = append(fields, resp.InfoField{Name: "settings_differ_" + d.Setting, Value: d.ByNode()})
		}
	}
	for db, n := range st.ConflictKeys {
		if section == "conflicts" && n > 0 {
			fields = append(fields, resp.InfoField{Name: fmt.Sprint("conflicts_db", db), Value: fmt.Sprint(n)})
		}
	}
	if section == "persistence" && st.DiskFull { // Redis's field for refusing writes with MISCONF
		fields = append(fields, resp.InfoField{Name: "aof_last_write_status", Value: "err"})
	}
	return fields
}

// keyspace returns the keyspace section of INFO. As in Redis, empty databases are not listed.
func keyspace(st *Status) []resp.InfoField {
	lines := infoOf("keyspace", st, nil)
	return slices.DeleteFunc(lines, func(l resp.InfoField) bool { return strings.HasPrefix(l.Value, "keys=0,") })
}
