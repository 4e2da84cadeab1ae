// Package ondisk measures one node whose data does not fit its memory:
//
//	go test -run xxx -bench Writes -benchtime 1x ./test/bench/ondisk   CPU time and bytes written per SET
//	go test -run xxx -bench Flush -benchtime 1x ./test/bench/ondisk    how soon a flush frees the disk
//
// It needs Linux, and $TMPDIR should be a real disk. With -shoal PROGRAM it measures another build.
package ondisk
