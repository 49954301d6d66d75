#!/usr/bin/env python3
"""A client program for raftcheck: etcd over its JSON gateway. docs/reference/CLIENTS.md has the protocol.

Each value is JSON. What depends on what is there is read, worked out here, and written if nothing has
changed since then."""
import base64, http.client, json, sys

node = http.client.HTTPConnection(sys.argv[1], 2379)


class Changed(Exception):
    """Somebody was faster, and nothing was written."""


def b64(text):
    return base64.b64encode(text.encode()).decode()


def ask(path, body):
    node.request("POST", "/v3/" + path, json.dumps(body))
    answer = node.getresponse()
    text = answer.read()
    if answer.status != 200:
        raise RuntimeError(text.decode())
    return json.loads(text)


def transact(keys, work):
    """Calls work with the values of keys, which it may replace, and returns what it returns."""
    keys = sorted(set(keys))
    read = ask("kv/txn", {"success": [{"request_range": {"key": b64(key)}} for key in keys]})
    found = [r["response_range"].get("kvs", [{}])[0] for r in read["responses"]]
    old = {key: base64.b64decode(kv.get("value", "")).decode() for key, kv in zip(keys, found)}
    values = {key: json.loads(text or "null") for key, text in old.items()}
    answer = work(values)
    new = {key: json.dumps(value) for key, value in values.items()}
    puts = [{"request_put": {"key": b64(key), "value": b64(new[key])}}
            for key in keys if new[key] != (old[key] or "null")]
    same = [{"key": b64(key), "target": "MOD", "mod_revision": kv.get("mod_revision", "0")}
            for key, kv in zip(keys, found)]
    if puts and not ask("kv/txn", {"compare": same, "success": puts}).get("succeeded"):
        raise Changed
    return answer


def steps(all, values):
    """Carries out the steps of a transaction."""
    answer = []
    for f, key, value in all:
        if f == "append":
            values[key] = (values[key] or []) + [value]
        elif f == "w":
            values[key] = value
        answer.append([f, key, values[key] if f == "r" else value])
    return {"value": answer}


def lease(f, key, value):
    """Carries out an operation on a lease."""
    if f == "grant":
        got = ask("lease/grant", {"TTL": value["ttl_ms"] // 1000})
        ask("kv/put", {"key": b64(key), "lease": got["ID"]})
        return {"id": got["ID"], "ttl_ms": 1000 * int(got["TTL"])}
    if f == "renew":
        return "TTL" in ask("lease/keepalive", {"ID": value})["result"]
    if f == "revoke":
        return bool(ask("lease/revoke", {"ID": value}))
    return "kvs" in ask("kv/range", {"key": b64(key)})


def carry_out(op):
    f, key, value = op["f"], op.get("key"), op.get("value")
    if op.get("workload") == "lease":
        return {"value": lease(f, key, value)}

    def work(values):
        now = values[key]
        if f == "cas":
            if now == op["old"]:
                values[key] = op["new"]
            return {"swapped": now == op["old"], "value": now}
        if f == "dequeue" and now:
            values[key] = now[1:]
            return {"value": now[0]}
        if f in ("add", "enqueue"):
            values[key] = (now or 0) + 1 if op["workload"] == "counter" else (now or []) + [value]
            return {"value": values[key]}
        if f == "read":
            return {"value": now or ([] if op["workload"] == "set" else 0)}
        return {"value": now}

    if f == "put":
        ask("kv/put", {"key": b64(key), "value": b64(json.dumps(value))})
        return {}
    if f == "txn":
        return transact([step[1] for step in value], lambda values: steps(value, values))
    return transact([key], work)


for line in sys.stdin:
    op = json.loads(line)
    try:
        if node.sock is None:
            node.connect()
    except OSError as e:  # nothing was sent
        answer = {"error": {"code": 1, "text": str(e)}}
    else:
        try:
            answer = carry_out(op)
        except Changed:
            answer = {"error": {"code": 30}}
        except Exception as e:  # nobody knows what came of it
            node.close()
            answer = {"error": {"code": 0, "text": repr(e)}}
    print(json.dumps({"id": op["id"], **answer}), flush=True)
