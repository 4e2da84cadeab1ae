"""RQ's producers and workers; see doc.go."""

import logging
import multiprocessing
import multiprocessing.connection
import os
import sys
import threading
import time
from datetime import timedelta

from redis import Redis
from rq import Queue, Retry, SimpleWorker, get_current_job

CLIENTS = int(os.environ["CLIENTS"])
LEDGER = os.open(os.environ["LEDGER"], os.O_WRONLY | os.O_APPEND)
PLANNED = "planned failure"


def record(event, text):
    os.write(LEDGER, f"{event} {' '.join(str(text).split())}\n".encode())


def connect():
    return Redis("127.0.0.1", int(os.environ["PORT"]), int(os.environ["DB"]))


def perform(job_id, fails, size, payload):
    if len(payload) != size:
        record("error", "a job has lost its payload")
    elif fails and get_current_job().retries_left == 1:
        record("failed", job_id)
        raise RuntimeError(PLANNED)
    else:
        record("done", job_id)


def produce(plan):
    queue = Queue("jobs", connection=connect())
    for line in plan:
        job_id, delay, due, fails, size = map(int, line.split())
        if due:
            delay = max(0, due - time.time() * 1000)
        # RQ compresses jobs, so a large payload must be random to stay large.
        call = ("rq_driver.perform", job_id, fails, size, os.urandom(size))
        options = {"retry": Retry(max=1) if fails else None, "description": "job"}
        try:
            if delay:
                queue.enqueue_in(timedelta(milliseconds=delay), *call, **options)
            else:
                queue.enqueue(*call, **options)
            record("added", job_id)
        except Exception as e:
            record("error", repr(e))


class ErrorRecorder(logging.Handler):
    def emit(self, entry):
        text = self.format(entry)
        if PLANNED not in text:
            record("error", text.strip().splitlines()[-1])


def work():
    logging.getLogger("rq").addHandler(ErrorRecorder(logging.ERROR))
    # SimpleWorker sends the same commands as Worker, without forking for each job.
    worker = SimpleWorker(["jobs"], connection=connect(), log_job_description=False)
    worker.work(with_scheduler=True, logging_level="WARNING")


def main(role):
    if role == "produce":
        with open(os.environ["PLAN"]) as f:
            plan = iter(f.readlines())  # one iterator for all producers
        for _ in range(CLIENTS):
            threading.Thread(target=produce, args=(plan,)).start()
        return
    workers = [multiprocessing.Process(target=work) for _ in range(CLIENTS)]
    for worker in workers:
        worker.start()
    while workers:
        ended = multiprocessing.connection.wait([w.sentinel for w in workers])
        workers = [w for w in workers if w.sentinel not in ended]
        record("error", "a worker ended")


if __name__ == "__main__":
    main(sys.argv[1])
