#!/usr/bin/python3
"""A client program for raftcheck: the keys in Ceph's monitors. docs/reference/CLIENTS.md has the protocol.

If it loses its monitor, Ceph's library connects again and repeats a write that may have happened.
So the program can open no more sockets while it is connected."""
import errno, json, resource, socket, sys

import rados

address = sys.argv[1]
cluster = None
files = resource.getrlimit(resource.RLIMIT_NOFILE)


def connect():
    global cluster
    resource.setrlimit(resource.RLIMIT_NOFILE, files)
    socket.create_connection((address, 6789), 0.5).close()
    new = rados.Rados(name="client.admin", conf={
        "mon_host": "v1:%s:6789" % address, "auth_client_required": "none", "auth_cluster_required": "none",
        "auth_service_required": "none", "log_file": "/dev/null", "err_to_stderr": "false",
        "client_mount_timeout": "2", "rados_mon_op_timeout": "2"})
    try:
        new.connect()
        new.mon_command('{"prefix": "version"}', b"")  # the first command opens files
    except Exception:
        new.shutdown()
        raise
    resource.setrlimit(resource.RLIMIT_NOFILE, (3, files[1]))
    cluster = new


def ask(**command):
    code, out, text = cluster.mon_command(json.dumps(command), b"")
    if code not in (0, -errno.ENOENT):
        raise RuntimeError("%d %s" % (code, text))
    return None if code else out


def carry_out(op):
    if op["f"] == "status":
        status = json.loads(ask(prefix="quorum_status", format="json"))
        leads = status["quorum_leader_name"]
        return {"status": {"leader": leads, "term": status["election_epoch"]}}
    if op["f"] == "get":
        value = ask(prefix="config-key get", key=op["key"])
        return {"value": None if value is None else value.decode()}
    ask(prefix="config-key set", key=op["key"], val=op["value"])
    return {}


for line in sys.stdin:
    op = json.loads(line)
    try:
        if cluster is None:
            connect()
    except Exception as e:  # nothing was sent
        answer = {"error": {"code": 1, "text": repr(e)}}
    else:
        try:
            answer = carry_out(op)
        except Exception as e:  # nobody knows what came of it
            answer = {"error": {"code": 0, "text": repr(e)}}
            cluster.shutdown()
            cluster = None
    print(json.dumps({"id": op["id"], **answer}), flush=True)
