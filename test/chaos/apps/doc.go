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
// With Config.Plain, they run as on a single Redis, in one database and without hash tags. The script of transfer then
// computes its keys, and these take the place of crossslot:
//
//	counter    INCR and GET of one key
//	rq         unchanged RQ
//	sidekiq    unchanged Sidekiq
//
// A call is uncertain if its connection broke, or if its error does not promise that nothing was written. An error
// excuses only the following, and each for one job:
//
//   - A job may run once more for each uncertain attempt to add that job. ioredis and redis-rb resend
//     unanswered commands.
//   - In BullMQ, a job may run once more for each failed attempt to finish that job, because the stalled check
//     returns it to the queue.
//   - A job may remain in the processing list if an uncertain claim was made while it was waiting. One claim
//     accounts for one job. Such a job is held, not lost: an application recovers it from there.
//   - RQ and Sidekiq pop a job without a processing list, so such a claim takes it out of the queue, as it would on a
//     single Redis. In RQ the job itself must still be stored, and it counts as held, as it does if a worker fails
//     between popping and running it. Sidekiq keeps no copy: the job counts as dropped.
//
// Nothing else excuses an acknowledged job that has vanished. Nothing excuses a refused write that took effect, a
// number that was given twice, a lost increment, a stale read of the counter, or a wrong total.
package apps
