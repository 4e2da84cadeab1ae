"""A client of ride.sh, with redis-py's own settings. Arguments: host:port, plain or cluster."""
import logging
import signal
import sys
import time

import redis

address, mode = sys.argv[1:]
host, port = address.split(":")
logging.disable()  # the library tells of what it tries again
c = (redis.RedisCluster if mode == "cluster" else redis.Redis)(host=host, port=int(port), decode_responses=True)
ended, turn, failed = [], 0, 0
signal.signal(signal.SIGTERM, lambda *_: ended.append(True))
while not ended:
    key = f"redis-py:{mode}:{turn % 500}"
    try:
        c.set(key, turn)
        if (got := c.get(key)) != str(turn):
            raise ValueError(f"{key} is {got}, want {turn}")
    except Exception as e:
        if (failed := failed + 1) <= 5:
            print(time.strftime("%T"), repr(e))
    turn += 1
    time.sleep(0.02)
print(f"{failed} of {turn} failed")
sys.exit(failed > 0 or turn == 0)
