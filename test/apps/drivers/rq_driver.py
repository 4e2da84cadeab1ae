"""RQ's producers and workers, with its default options. See driver.go for the input and the output."""

import itertools
import json
import multiprocessing
import os
import random
import sys
import threading
import time
import traceback

from redis import ConnectionError, Redis, RedisError, ResponseError, TimeoutError
from redis.exceptions import ClusterDownError, TryAgainError
from rq import Queue, SimpleWorker

CONFIG = json.loads(os.environ["CONFIG"])
PREFIXES = {ClusterDownError: "CLUSTERDOWN ", TryAgainError: "TRYAGAIN "}  # that redis-py removes


def now():
    return int(time.time() * 1000)


def record(op, began, **call):
    os.write(1, json.dumps({"op": op, "from": began, "to": now(), **call}).encode() + b"\n")


def record_failure(op, began, error, **call):
    if isinstance(error, ResponseError):
        text = str(error).rpartition("of pipeline caused error: ")[2]
        record(op, began, error=PREFIXES.get(type(error), "") + text, **call)
    elif not (isinstance(error, (ConnectionError, TimeoutError)) and "connecting to" in str(error)):
        record(op, began, broken=True, **call)


def perform(job, node):
    WorkerConnection.claimed = None
    record("claim", now(), job=job, node=node)


class WorkerConnection(Redis):
    """Records the claims that fail, and the jobs that a worker claims but does not run."""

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
    while os.getppid() == parent:
        try:
            # SimpleWorker sends the same commands as Worker, without forking for each job.
            worker = SimpleWorker(["jobs"], connection=WorkerConnection.from_url(CONFIG["urls"][node]))
            worker.work(logging_level="ERROR")
        except RedisError:
            traceback.print_exc()
        time.sleep(0.2)


def produce(node, numbers, stop):
    queue = Queue("jobs", connection=Redis.from_url(CONFIG["urls"][node]))
    while not stop.wait(2 * CONFIG["pauseMs"] * random.random() / 1000):
        job, began = next(numbers), now()
        try:
            queue.enqueue("rq_driver.perform", job, node, job_id=str(job), result_ttl=0)
            record("add", began, job=job, node=node)
        except RedisError as error:
            record_failure("add", began, error, job=job, node=node)


def main():
    nodes = list(range(len(CONFIG["urls"]))) * CONFIG["clients"]
    for node in nodes:
        multiprocessing.Process(target=work, args=(node, os.getpid())).start()
    numbers, stop = itertools.count(1), threading.Event()
    producers = [threading.Thread(target=produce, args=(node, numbers, stop)) for node in nodes]
    for producer in producers:
        producer.start()
    sys.stdin.read()
    stop.set()
    for producer in producers:
        producer.join()
    record("stopped", now())


if __name__ == "__main__":
    import rq_driver  # under the name by which the workers import perform

    rq_driver.main()
