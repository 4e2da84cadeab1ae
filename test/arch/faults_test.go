package arch

import (
	"go/ast"
	"path"
	"slices"
)

// A page that cannot be loaded is a panic, and a panic on any goroutine ends the process. So each file that starts a
// goroutine, in a package that can reach rows, is listed here with the boundary at which such a panic ends.
var boundaries = map[string][]string{
	"wire.Jobs.Start":           {"internal/executor/jobs.go"},
	"the Execute of a long run": {"internal/executor/longruns.go"},
	"process.Tasks.Spawn": {
		"internal/process/tasks.go", "internal/admin/switcher.go", "internal/snapshot/online/saver.go",
	},
	"executor.Executor.guard": {
		"internal/executor/alarm.go",
		"internal/executor/postpone.go", "internal/node/imports.go", "internal/transport/tcp/accept.go",
		"internal/transport/tcp/peer.go", "internal/transport/tcp/transport.go", "resp/database_merging.go",
		"internal/transport/tcp/group.go", "internal/executor/readiness.go",
	},
	"the answer to a node's request": {
		"internal/transport/tcp/request.go", "internal/node/cluster.go", "internal/node/request.go",
		"internal/node/peerconfig.go", "internal/admin/force.go", "internal/topkeys/cluster.go",
		"internal/admin/recover.go", "internal/admin/site_removal.go", "resp/cmd_topkeys.go",
		"internal/node/catalog_fetch.go",
	},
	"resp.Server.serve":       {"resp/redcon.go", "resp/inprocess.go"},
	"engine.Loader.readPages": {"engine/readpool.go"},
	"engine.spiller.attempt":  {"engine/store.go"},
	"engine.recount.run":      {"engine/recount.go"},
	"none, because it reads no paged row": {
		"engine/fsync.go", "engine/reclaimer.go", "engine/rowfiles/set.go", "engine/sorted/compactions.go",
		"internal/node/courier.go",
		"internal/snapshot/online/owner.go", "internal/tool/migrate/load/writer.go",
		"internal/tool/migrate/compare/batch.go", "internal/tool/migrate/compare/verify.go",
		"resp/blocked.go", "resp/pause.go", "resp/server.go", "resp/socket_ahead.go", "resp/tracking_remote.go",
		"resp/outbox.go", "resp/kill.go", "resp/dismissal.go",
	},
}

// hasRows reports whether a package can get hold of a row.
func hasRows(p *pkg) bool {
	return slices.ContainsFunc(p.code(), func(f *file) bool {
		return slices.ContainsFunc(f.syntax.Imports, func(spec *ast.ImportSpec) bool {
			dir, _ := own(importPath(spec))
			return dir == "engine" || dir == "internal/causal"
		})
	})
}

func startsGoroutine(n ast.Node) bool {
	if call, ok := n.(*ast.CallExpr); ok {
		method, ok := call.Fun.(*ast.SelectorExpr)
		return ok && (method.Sel.Name == "Go" || method.Sel.Name == "AfterFunc")
	}
	_, ok := n.(*ast.GoStmt)
	return ok
}

func checkFaults(h *house) (broken []string) {
	var listed []string
	for _, files := range boundaries {
		listed = append(listed, files...)
	}
	for _, p := range h.packages {
		if floor(p.dir) == len(floors) || !hasRows(p) {
			continue
		}
		for _, f := range p.code() {
			ast.Inspect(f.syntax, func(n ast.Node) bool {
				if startsGoroutine(n) && !slices.Contains(listed, path.Join(p.dir, f.name)) {
					broken = append(broken, h.at(n, "starts a goroutine: list its boundary in faults_test.go"))
				}
				return true
			})
		}
	}
	return broken
}
