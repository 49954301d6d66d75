#!/usr/bin/python3
"""A node of a small store on the Raft library PySyncObj: pysyncobj-node.py DIR ADDRESS MEMBERS

GET /KEY, PUT /KEY, and PUT /KEY?old=VALUE, which changes nothing unless the key has this value.
Reads go through the log like writes, as PySyncObj has no other reads that are linearizable.
"""

import json
import logging
import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote, urlsplit

from pysyncobj import SyncObj, SyncObjConf, SyncObjConsumer, SyncObjException, replicated

logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
directory, address, members = sys.argv[1:]


class Store(SyncObjConsumer):
    def __init__(self):
        super().__init__()
        self.values = {}

    @replicated
    def read(self, key):
        return self.values.get(key)

    @replicated
    def write(self, key, value):
        self.values[key] = value

    @replicated
    def swap(self, key, old, new):
        found = self.values.get(key)
        if found == old:
            self.values[key] = new
        return found


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        if self.path == "/":
            leader = raft._getLeader()
            return self.answer(200, json.dumps({
                "leader": leader.host if leader else "", "term": raft.raftCurrentTerm,
                "commit": raft.raftCommitIndex, "applied": raft.raftLastApplied}))
        self.carry_out(lambda key: store.read(key, sync=True, timeout=2.5))

    def do_PUT(self):
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        old = parse_qs(urlsplit(self.path).query).get("old")
        if old:
            self.carry_out(lambda key: store.swap(key, old[0], value, sync=True, timeout=2.5))
        else:
            self.carry_out(lambda key: store.write(key, value, sync=True, timeout=2.5) or "")

    def carry_out(self, operation):
        try:
            value = operation(unquote(urlsplit(self.path).path[1:]))
        except SyncObjException as e:
            return self.answer(503, "error %s" % e.errorCode)
        self.answer(404 if value is None else 200, value or "")

    def answer(self, status, text):
        body = text.encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *args):
        pass


store = Store()
raft = SyncObj(
    address + ":4321",
    [member + ":4321" for member in members.split(",")],
    SyncObjConf(
        journalFile=directory + "/journal",
        fullDumpFile=directory + "/dump",
        logCompactionMinEntries=int(os.environ.get("SNAPSHOT_ENTRIES", 5000)),
        appendEntriesUseBatch=False,  # otherwise an operation waits for the next tick
        onStateChanged=lambda old, new: logging.info("state %s, was %s", new, old),
    ),
    consumers=[store],
)
ThreadingHTTPServer((address, 8080), Handler).serve_forever()
