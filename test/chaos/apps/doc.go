//go:build unix

// Package apps runs small applications against a cluster while something else injects faults, and judges what their
// clients saw. Every client records its calls, so the verdict does not depend on the system under test.
//
//	bullmq     unchanged BullMQ in database 1
//	list       LPUSH, then LMOVE or BLMOVE to a processing list, then LREM, in one slot
//	crossslot  the same with the two lists in different slots, which have different preferred coordinators
//	numbered   scripts that number each job by INCR and store its payload under that number
//	transfer   transfers between accounts by script, with readers that add up the accounts in a MULTI
//	watch      the same with WATCH
//
// A call is uncertain if its connection broke, or if its error does not promise that nothing was written. An error
// excuses only the following, and each for one job:
//
//   - A job may run once more for each uncertain attempt to add that job. ioredis resends unanswered commands.
//   - In BullMQ, a job may run once more for each failed attempt to finish that job, because the stalled check
//     returns it to the queue.
//   - A job may remain in the processing list if an uncertain claim was made while it was waiting. One claim
//     accounts for one job. Such a job is held, not lost: an application recovers it from there.
//
// Nothing excuses an acknowledged job that has vanished, a number that was given to two jobs, or a wrong total.
package apps
