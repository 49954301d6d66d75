#!/usr/bin/python3
"""A client program for raftcheck: quorum queues of RabbitMQ, by pika. docs/reference/CLIENTS.md has the protocol."""
import json, socket, sys

import pika

address, nodes = sys.argv[1], sys.argv[2].split(",")
channel, declared = None, set()


def connect():
    global channel
    declared.clear()
    channel = pika.BlockingConnection(pika.ConnectionParameters(
        address, heartbeat=0, socket_timeout=2, blocked_connection_timeout=2)).channel()
    channel.confirm_delivery()


def wait_for_all():
    """Queues get a replica on each node that is in the cluster when they are made."""
    try:
        channel.queue_declare("q0", passive=True)
    except pika.exceptions.ChannelClosedByBroker:
        for node in nodes:
            socket.create_connection((node, 5672), 0.5).close()
        connect()


def declare(queue):
    if queue not in declared:
        channel.queue_declare(queue, durable=True, arguments={"x-queue-type": "quorum"})
        declared.add(queue)


def carry_out(op):
    if op["f"] == "status":
        wait_for_all()
        for i in range(4):
            declare("q%d" % i)
        return {"status": {}}
    declare(op["key"])
    if op["f"] == "enqueue":  # it returns once the queue has confirmed the message
        channel.basic_publish("", op["key"], json.dumps(op["value"]).encode(),
                              pika.BasicProperties(delivery_mode=2), mandatory=True)
        return {}
    body = channel.basic_get(op["key"], auto_ack=True)[2]
    return {"value": body and json.loads(body)}


for line in sys.stdin:
    op = json.loads(line)
    try:
        if channel is None or not channel.is_open:
            connect()
    except Exception as e:  # nothing was sent
        answer = {"error": {"code": 1, "text": repr(e)}}
    else:
        try:
            answer = carry_out(op)
        except Exception as e:  # nobody knows what came of it
            answer = {"error": {"code": 0, "text": repr(e)}}
    print(json.dumps({"id": op["id"], **answer}), flush=True)
