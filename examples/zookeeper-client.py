#!/usr/bin/python3
"""A client program for raftcheck: ZooKeeper, by kazoo. docs/reference/CLIENTS.md has the protocol."""
import json, logging, socket, sys

from kazoo import exceptions as no
from kazoo.client import KazooClient

address, reads = sys.argv[1:]
logging.disable()  # it tells of each connection that is lost
zk = KazooClient(address, timeout=4, connection_retry={"max_tries": -1, "delay": 0.05, "max_delay": 0.5})
connected = zk.start_async()


def read(path):
    """Reads are local: only one that follows a write of its own has seen all earlier writes."""
    try:
        if reads == "sync":
            zk.set("/sync", b"")
    except no.NoNodeError:
        zk.create("/sync", b"")
    try:
        value, stat = zk.get(path)
        return value.decode(), stat.version
    except no.NoNodeError:
        return None, None


def carry_out(op):
    path = "/" + op["key"]
    if op["f"] == "get":
        return {"value": read(path)[0]}
    if op["f"] == "put":
        try:
            zk.set(path, op["value"].encode())
        except no.NoNodeError:
            zk.create(path, op["value"].encode())
        return {}
    value, version = read(path)
    if value != op["old"]:
        return {"swapped": False, "value": value, "from_read": True}
    zk.set(path, op["new"].encode(), version)
    return {"swapped": True}


def status():
    with socket.create_connection(address.split(":"), 0.5) as s:
        s.sendall(b"srvr")
        text = s.makefile().read()
    if "Mode: " not in text:
        raise RuntimeError(text)
    return {"status": {"role": text.split("Mode: ")[1].split()[0]}}


for line in sys.stdin:
    op = json.loads(line)
    try:
        if op["f"] == "status":
            answer = status()
        elif not zk.connected and not connected.wait(0.5) or not zk.connected:
            answer = {"error": {"code": 1, "text": "no session"}}  # nothing was sent
        else:
            answer = carry_out(op)
    except (no.NodeExistsError, no.BadVersionError) as e:  # somebody was faster, and nothing was done
        answer = {"error": {"code": 30, "text": repr(e)}}
    except Exception as e:  # nobody knows what came of it
        answer = {"error": {"code": 0, "text": repr(e)}}
    print(json.dumps({"id": op["id"], **answer}), flush=True)
