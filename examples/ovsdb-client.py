#!/usr/bin/python3
"""A client program for raftcheck: OVSDB (RFC 7047). docs/reference/CLIENTS.md has the protocol."""
import json, socket, sys

node, asked = None, 0


class Refused(Exception):
    """The transaction was not carried out."""


def transact(database, *steps):
    """Carry steps out as one transaction."""
    global asked
    asked += 1
    node.sendall(json.dumps(
        {"method": "transact", "id": asked, "params": [database, *steps]}).encode())
    text, decoder = "", json.JSONDecoder()
    while True:
        part = node.recv(65536).decode()
        if not part:
            raise ConnectionError("the node has closed the connection")
        text += part
        try:
            answer, end = decoder.raw_decode(text)
        except ValueError:
            continue  # it is not whole yet
        text = text[end:].lstrip()
        if answer.get("method") == "echo":
            node.sendall(json.dumps({"id": answer["id"], "result": [], "error": None}).encode())
        elif answer["id"] == asked:
            break
    for done in answer["result"] or [answer]:
        if done and done.get("error"):
            sure = done["error"] in ("timed out", "constraint violation", "aborted")
            raise (Refused if sure else RuntimeError)(json.dumps(done))
    return answer["result"]


# What changes nothing is answered by what a node has, which may be old. With a write it is not.
CHANGE = ({"op": "delete", "table": "reads", "where": []}, {"op": "insert", "table": "reads", "row": {}})


def carry_out(op):
    if op["f"] == "status":
        row = transact("_Server", {"op": "select", "table": "Database", "where": [
            ["name", "==", "KV"]], "columns": ["leader", "connected"]})[0]["rows"][0]
        if not row["connected"]:
            raise RuntimeError("it is not connected to the cluster")
        return {"status": {"role": "leader" if row["leader"] else "follower"}}
    where = [["k", "==", op["key"]]]
    select = {"op": "select", "table": "kv", "where": where, "columns": ["v"]}
    if op["f"] == "get":
        rows = transact("KV", select, *CHANGE)[0]["rows"]
        return {"value": rows[0]["v"] if rows else None}
    if op["f"] == "put":
        row = {"k": op["key"], "v": op["value"]}
        transact("KV", {"op": "delete", "table": "kv", "where": where},
                 {"op": "insert", "table": "kv", "row": row})
        return {}
    done = transact("KV", {"op": "update", "table": "kv", "row": {"v": op["new"]},
                           "where": where + [["v", "==", op["old"]]]}, *CHANGE)
    return {"swapped": done[0]["count"] == 1}


for line in sys.stdin:
    op = json.loads(line)
    try:
        node = node or socket.create_connection((sys.argv[1], 6640), 0.5)
        node.settimeout(None)
    except OSError as e:  # nothing was sent
        answer = {"error": {"code": 1, "text": str(e)}}
    else:
        try:
            answer = carry_out(op)
        except Refused as e:
            answer = {"error": {"code": 14, "text": str(e)}}
        except Exception as e:  # nobody knows what came of it
            node, answer = None, {"error": {"code": 0, "text": repr(e)}}
    print(json.dumps({"id": op["id"], **answer}), flush=True)
