"""One redis-py client that increments a counter at the master that Sentinel names. See doc.go for input and output."""
import json
import os
import select
import signal
import sys
import time

import redis

with open(os.environ["CONFIG"]) as file:
    config = json.load(file)
sentinel = config["sentinel"]


def now():
    return int(time.time() * 1000)


def record(**call):
    os.write(3, (json.dumps({**call, "to": now()}) + "\n").encode())


nodes = [(node["host"], node["port"]) for node in sentinel["nodes"]]
sentinels = redis.Sentinel(nodes, socket_timeout=sentinel["timeoutMs"] / 1000)
master = sentinels.master_for(sentinel["name"], db=sentinel["database"])
while not select.select([sys.stdin], [], [], config["pauseMs"] / 1000)[0]:
    call = {"op": "incr", "from": now()}
    try:
        record(**call, number=str(master.incr(config["counter"])))
    except redis.RedisError as e:
        record(**call, error=str(e)[:160], broken=not isinstance(e, redis.ResponseError))
record(op="stopped")
signal.pause()
