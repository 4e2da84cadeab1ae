"""redis-py as a relay: it makes each call that it reads from its standard input. See doc.go for input and output."""
import json
import os
import sys

import redis

with open(os.environ["CONFIG"]) as file:
    config = json.load(file)
clients = [redis.Redis.from_url(url, decode_responses=True) for url in config["urls"]]
scripts = {name: clients[0].register_script(lua) for name, lua in config["scripts"].items()}

METHODS = {
    "setex": lambda client, key, value, seconds: client.set(key, value, ex=int(seconds)) and "OK",
    "setnx": lambda client, key, value, ms: 1 if client.set(key, value, px=int(ms), nx=True) else 0,
    "get": lambda client, key: client.get(key),
    "hset": lambda client, key, field, value: client.hset(key, field, value),
    "hget": lambda client, key, field: client.hget(key, field),
    "expire": lambda client, key, seconds: int(client.expire(key, int(seconds))),
    "del": lambda client, key: client.delete(key),
    "script": lambda client, key, name, *args: scripts[name](keys=[key], args=args, client=client),
}

for line in sys.stdin:
    request = json.loads(line)
    try:
        reply = METHODS[request["method"]](clients[request["node"]], request["key"], *request.get("args", []))
        result = {"reply": "" if reply is None else str(reply)}
    except redis.RedisError as e:
        answered = isinstance(e, (redis.ResponseError, redis.BusyLoadingError))
        result = {"error": str(e)[:160], "broken": not answered}
    os.write(3, (json.dumps({"op": "relayed", **result}) + "\n").encode())
