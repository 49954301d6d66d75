#!/usr/bin/env python3
"""A client program for nats-api.yaml: it sends the requests of the section "api" to one node.

The value of a request has "to", a NATS subject, "send", the message, and perhaps "id", by which a
stream drops duplicates. With "monitor" in their place, it names a page of the node's monitoring
port, which shows the node's own state.
"""
import json
import socket
import sys
import urllib.request

HOST = sys.argv[1]
UNAVAILABLE, REFUSED = 11, 22  # both say that nothing has happened
# JetStream's errors that are about the cluster, and not about the request.
NOT_SERVING = {10008, 10009, 10023, 10040, 10118}


class Node:
    """A connection that sends one request at a time."""

    def __init__(self):
        self.sock = socket.create_connection((HOST, 4222), timeout=2)
        self.lines = self.sock.makefile("rb")
        self.sent = 0
        self.inbox = "_INBOX.%s.%d" % (HOST.replace(".", "-"), self.sock.getsockname()[1])
        self.lines.readline()  # INFO
        self.sock.sendall(b'CONNECT {"verbose":false,"headers":true,"no_responders":true}\r\n'
                          b"SUB %s.* 1\r\n" % self.inbox.encode())

    def request(self, subject, message, message_id=None):
        """Returns the response, or None if nothing listens on the subject."""
        self.sent += 1
        reply_to = "%s.%d" % (self.inbox, self.sent)
        head = "NATS/1.0\r\n" + ("Nats-Msg-Id: %s\r\n" % message_id if message_id else "") + "\r\n"
        sizes = (len(head), len(head) + len(message))
        self.sock.sendall(("HPUB %s %s %d %d\r\n%s\r\n" % (subject, reply_to, *sizes, head + message)).encode())
        while True:
            words = self.lines.readline().decode().split()
            if not words:
                raise ConnectionError("the node has closed the connection")
            if words[0] == "PING":
                self.sock.sendall(b"PONG\r\n")
            elif words[0] in ("MSG", "HMSG"):
                body = self.lines.read(int(words[-1]) + 2)
                if words[1] == reply_to:
                    return json.loads(body) if words[0] == "MSG" else None


node = None


def monitor(page):
    with urllib.request.urlopen("http://%s:8222/%s" % (HOST, page), timeout=2) as response:
        return json.load(response)


def request(subject, message, message_id):
    global node
    try:
        node = node or Node()
    except OSError as e:  # nothing was sent
        return {"error": {"code": UNAVAILABLE, "text": str(e)}}
    response = node.request(subject, "" if message is None else json.dumps(message), message_id)
    if response is None:  # a stream without a leader does not listen either
        names = node.request("$JS.API.STREAM.NAMES", json.dumps({"subject": subject}))
        if subject.startswith("$JS.") or not names or "error" in names or names["streams"]:
            return {"error": {"code": UNAVAILABLE, "text": "no responders"}}
        return {"error": {"code": REFUSED, "text": "no stream has this subject"}}
    if "error" not in response:
        return {"value": response}
    error = response["error"]
    return {"error": {"code": 0 if error["err_code"] in NOT_SERVING else REFUSED, "text": error["description"]}}


def status():
    monitor("healthz")  # fails until the node's streams have caught up
    return {"status": {"leader": monitor("jsz")["meta_cluster"].get("leader", "")}}


def streams(page):
    """Returns the node's streams by name."""
    accounts = monitor(page).get("account_details", [])
    return {"value": {s["name"]: s for account in accounts for s in account.get("stream_detail", [])}}


def carry_out(op):
    if op["f"] == "status":
        return status()
    if "monitor" in op["value"]:
        return streams(op["value"]["monitor"])
    return request(op["value"]["to"], op["value"].get("send"), op["value"].get("id"))


for line in sys.stdin:
    op = json.loads(line)
    try:
        answer = carry_out(op)
    except (OSError, KeyError, ValueError) as e:  # nobody knows what came of it
        node = None
        answer = {"error": {"code": 0, "text": repr(e)}}
    print(json.dumps({"id": op["id"], **answer}), flush=True)
