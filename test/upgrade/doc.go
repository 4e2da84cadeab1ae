// Command upgrade tests upgrades from each release with real processes. run.sh builds the programs and runs it.
//
//	upgrade rehearse --releases DIR --new PROGRAM   fill clusters with each release, upgrade them, read all back
//	upgrade record --releases DIR --out DIR         write the golden data directories and backups
//
// The directory of releases holds one program for each, named shoal-COMMIT. The tests of this package open the golden
// data directories in testdata with the current code, in virtual time, and restore the golden backups. They need no
// other program.
package main
