"""The producers and workers of RQ 1 and 2. See doc.go for the input and the output."""

import itertools
import json
import logging
import multiprocessing
import multiprocessing.connection
import os
import random
import signal
import sys
import threading
import time
import traceback
from datetime import timedelta

from redis import ConnectionError, Redis, RedisError, ResponseError, TimeoutError
from redis.exceptions import ClusterDownError, TryAgainError
from rq import Queue, Retry, SimpleWorker, get_current_job

with open(os.environ["CONFIG"]) as file:
    CONFIG = json.load(file)
PREFIXES = {ClusterDownError: "CLUSTERDOWN ", TryAgainError: "TRYAGAIN "}  # that redis-py removes
PLANNED = "planned failure"


def now():
    return int(time.time() * 1000)


def record(op, began=None, error="", **call):
    line = json.dumps({"op": op, "from": began or now(), "to": now(), "error": error[:160], **call})
    os.write(3, line.encode() + b"\n")


def record_failure(op, began, error, **call):
    if isinstance(error, ResponseError):
        text = str(error).rpartition("of pipeline caused error: ")[2]
        record(op, began, error=PREFIXES.get(type(error), "") + text, **call)
    elif not (isinstance(error, (ConnectionError, TimeoutError)) and "connecting to" in str(error)):
        record(op, began, broken=True, **call)


def complain(text):
    print(text, file=sys.stderr, flush=True)
    record("complaint", error=text.strip().splitlines()[-1])


class ComplaintHandler(logging.Handler):
    def emit(self, entry):
        text = self.format(entry)
        if PLANNED not in text:
            complain(text)


def perform(job, size, payload):
    WorkerConnection.claimed = None
    if len(payload) != size:
        record("claim", node=WorkerConnection.node)
    elif get_current_job().retries_left:
        record("fail", job=job, node=WorkerConnection.node)
        raise RuntimeError(PLANNED)
    else:
        record("claim", job=job, node=WorkerConnection.node)


class WorkerConnection(Redis):
    """Records the claims of RQ 2 that fail, and the jobs that a worker claims but does not run."""

    node = 0
    claimed = None  # the job that the worker has claimed and not yet run

    def blmove(self, *args, **options):
        began = now()
        if self.claimed:
            record("abandon", began, job=self.claimed, node=self.node)
            WorkerConnection.claimed = None
        try:
            reply = super().blmove(*args, **options)
        except RedisError as error:
            record_failure("claim", began, error, node=self.node)
            raise
        WorkerConnection.claimed = reply and int(reply)
        return reply


def work(node, parent):
    """Starts a worker again whenever it ends, as a process supervisor does. RQ ends one at most error replies."""
    WorkerConnection.node = node
    logging.getLogger("rq").addHandler(ComplaintHandler(logging.ERROR))
    while os.getppid() == parent:
        try:
            connection = WorkerConnection.from_url(CONFIG["urls"][node])
            # SimpleWorker sends the same commands as Worker, without forking for each job.
            worker = SimpleWorker(["jobs"], connection=connection, log_job_description=False)
            worker.work(with_scheduler=CONFIG["scheduler"], logging_level="ERROR")
        except RedisError:
            traceback.print_exc()
        complain("a worker ended")
        time.sleep(0.2)


def watch(workers):
    multiprocessing.connection.wait([worker.sentinel for worker in workers])
    complain("a worker process ended")


class Plan:
    """Hands the jobs to all producers."""

    def __init__(self):
        self.jobs, self.repeating, self.taken = CONFIG.get("plan", []), CONFIG["repeat"], itertools.count()

    def next_job(self):
        """Returns None when the producers are to stop."""
        taken = next(self.taken)
        if taken >= len(self.jobs) and not self.repeating:
            return None
        index = taken % len(self.jobs)
        return {**self.jobs[index], "id": self.jobs[index]["id"] + taken - index}

    def repeat_until_input_ends(self):
        sys.stdin.read()
        self.repeating = False


def add(queue, job):
    # RQ compresses jobs, so a large payload must be random to stay large.
    call = ("rq_driver.perform", job["id"], job["bytes"], os.urandom(job["bytes"]))
    options = {"job_id": str(job["id"]), "description": "job", "retry": Retry(max=job["fails"]) if job["fails"] else None}
    if CONFIG["discardResults"]:
        options["result_ttl"] = 0
    delay = max(0, job["dueMs"] - now()) if job["dueMs"] else job["delayMs"]
    if delay:
        queue.enqueue_in(timedelta(milliseconds=delay), *call, **options)
    else:
        queue.enqueue(*call, **options)


def produce(node, plan):
    queue = Queue("jobs", connection=Redis.from_url(CONFIG["urls"][node]))
    while True:
        time.sleep(2 * CONFIG["pauseMs"] * random.random() / 1000)
        job, began = plan.next_job(), now()
        if not job:
            return
        try:
            add(queue, job)
            record("add", began, job=job["id"], node=node)
        except Exception as error:
            if isinstance(error, RedisError):
                record_failure("add", began, error, job=job["id"], node=node)
            complain(repr(error))


def main():
    nodes, plan = list(range(len(CONFIG["urls"]))), Plan()
    workers = [multiprocessing.Process(target=work, args=(node, os.getpid())) for node in nodes * CONFIG["workers"]]
    for worker in workers:
        worker.start()
    if workers:
        threading.Thread(target=watch, args=(workers,)).start()
    threading.Thread(target=plan.repeat_until_input_ends).start()
    producers = [threading.Thread(target=produce, args=(node, plan)) for node in nodes * CONFIG["producers"]]
    for producer in producers:
        producer.start()
    for producer in producers:
        producer.join()
    record("stopped")
    signal.pause()


if __name__ == "__main__":
    import rq_driver  # under the name by which the workers import perform

    rq_driver.main()
