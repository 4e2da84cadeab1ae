// Package format1 migrates a data directory of the first release, format 1, to format 2.
//
// The formats differ in these encodings, and in nothing else:
//
//	row and hint names  format 2 has a 5-byte hash of the key after the slot. The checksum of a value covers its
//	                    name, so every value is sealed again, and the rows of a slot sort differently (rows.go)
//	log entries         contain such names and values (log.go)
//	replica snapshots   encode the set of logged dots differently. It is dropped; the engine rebuilds it (rows.go)
//	ring map            format 2 adds the origin ID, the site, and an extension field for each member (meta.go)
//	acceptor state      may contain a ring map (meta.go)
//	counts file         is a cache with another layout, and is removed
//
// The migration translates file by file and does not replay the log, so the engine's usual recovery runs afterwards,
// whether the node was stopped or killed. Its steps (migrate.go):
//
//  1. Read and verify everything without writing. A corrupt directory is refused here.
//  2. Write the translation next to the originals, under names that end in ".migrating". The first release ignores
//     those names and still opens the directory. After a crash, the next start discards them and begins again.
//  3. Commit, by replacing the run file with one that says "migrating". No release opens such a directory.
//  4. Rename the translated files over the originals, then set the run file to format 2. After a crash, the next
//     start repeats this step.
//
// Memory use is one log segment or one batch of rows, whatever the size of the directory.
package format1
