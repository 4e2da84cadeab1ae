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
//	rq         unchanged RQ 2
//	sidekiq    unchanged Sidekiq
//
// With Config.Sentinel, bullmq and sidekiq find the master through Sentinel, and so does this one:
//
//	incr       INCR of one key by unchanged go-redis, ioredis, redis-py and redis-rb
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
//   - An RQ job is also held if its worker fails between claiming and running it. It must be in the intermediate
//     queue, or in the registry of started or failed jobs.
//   - Sidekiq pops a job without a processing list, so an uncertain claim may take its only copy, as it would on a
//     single Redis. The job counts as dropped.
//
// Nothing else excuses an acknowledged job that has vanished. Nothing excuses a refused write that took effect, a
// number that was given twice, a lost increment, a stale read of the counter, or a wrong total.
package apps
