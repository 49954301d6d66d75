# RabbitMQ as Debian packages it (rabbitmq-server, python3-pika): quorum queues, with a client in
# Python. Both are programs of this machine, so that it needs the local runtime.
#   raftcheck test --system examples/rabbitmq.yaml --runtime local --nodes 3
name: rabbitmq
restart_after_disk_error: true # the store is not known to promise more
binary: /bin/sh
node:
  data: /data
  env:
    HOME: /data
    RABBITMQ_USE_LONGNAME: "true"
    RABBITMQ_NODENAME: "rabbit@{{.Node.Addr}}"
    RABBITMQ_CONFIG_FILE: /data/rabbitmq.conf
    RABBITMQ_ENABLED_PLUGINS_FILE: /data/plugins
    RABBITMQ_MNESIA_BASE: /data/mnesia
    RABBITMQ_LOG_BASE: /data/log
    RABBITMQ_LOGS: "-"
    # Otherwise a thread for each processor spins while there is nothing to do.
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: "+S 1 +sbwt none +sbwtdcpu none +sbwtdio none"
  args:
    - -c
    - |
      umask 077
      mkdir -p /data/log
      echo raftcheck > /data/.erlang.cookie
      cat > /data/rabbitmq.conf <<END
      loopback_users = none
      # No client is served while a node hangs, until the others give it up: by default after a minute.
      net_ticktime = 10
      cluster_formation.peer_discovery_backend = classic_config
      {{range .Nodes}}cluster_formation.classic_config.nodes.{{.Number}} = rabbit@{{.Addr}}
      {{end}}
      END
      exec /usr/lib/rabbitmq/bin/rabbitmq-server
election_timeout: 5s
events:
  patterns:
    become_leader: '-> leader in term'
    stepped_down: 'leader -> \w+ in term'
program:
  binary: rabbitmq-client.py
  command: ["{{.Program}}", "{{.Node.Addr}}", '{{nodes "ADDR" "," .Nodes}}']
  workloads: [queue]
  lacks: [leader]
