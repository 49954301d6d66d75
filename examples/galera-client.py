#!/usr/bin/python3
"""A client program for raftcheck: MariaDB, by PyMySQL. docs/REQUESTS.md has the protocol.

Each operation is one transaction on one row."""
import json, sys

import pymysql

address, locks = sys.argv[1:]
node = None
ROLLED_BACK = (1020, 1213)  # it lost against another transaction


def sql(statement, *values):
    """Executes a statement, and returns the first column of its first row."""
    with node.cursor() as cursor:
        cursor.execute(statement, values)
        return (cursor.fetchone() or [None])[0]


def write(key, value):
    sql("INSERT INTO kv VALUES (%s, %s) ON DUPLICATE KEY UPDATE v = VALUES(v)",
        key, json.dumps(value))


def read(key, lock=""):
    return json.loads(sql("SELECT v FROM kv WHERE k = %s " + lock, key) or "null")


def carry_out(op):
    f, key, counter = op["f"], op["key"], op.get("workload") == "counter"
    if f == "get":
        return {"value": read(key)}
    if f == "read":
        return {"value": read(key) or (0 if counter else [])}
    if f == "put":
        write(key, op["value"])
        return {}
    node.begin()
    now = read(key, "FOR UPDATE" if locks == "true" else "")
    if f == "cas":
        answer = {"swapped": now == op["old"], "value": now}
        if answer["swapped"]:
            write(key, op["new"])
    else:
        now = (now or 0) + 1 if counter else (now or []) + [op["value"]]
        answer = {"value": now} if counter else {}
        write(key, now)
    node.commit()
    return answer


for line in sys.stdin:
    op = json.loads(line)
    try:
        node = node or pymysql.connect(host=address, user="raftcheck", database="raftcheck",
                                       connect_timeout=0.5, autocommit=True)
    except pymysql.MySQLError as e:  # nothing was sent
        answer = {"error": {"code": 1, "text": str(e)}}
    else:
        try:
            answer = carry_out(op)
        except Exception as e:
            if e.args and e.args[0] in ROLLED_BACK:
                answer = {"error": {"code": 30, "text": str(e)}}
            else:  # nobody knows what came of it
                node, answer = None, {"error": {"code": 0, "text": repr(e)}}
    print(json.dumps({"id": op["id"], **answer}), flush=True)
