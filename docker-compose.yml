# raftcheck in a container, for macOS, Windows, and Linux without Go; see docs/reference/RUNTIMES.md.
#
#   docker compose run --rm raftcheck test        or any other command; runs are saved in store/
#   docker compose build raftcheck                compile it again after the sources have changed
#
# And a cluster of raftnodes to try by hand, or to test with examples/compose.yaml.
#
#   make node                                     build bin/raftnode (no registry is needed)
#   docker-compose up -d --build                  three nodes
#   curl -s localhost:7101/v1/status              ask the first one (7102, 7103 … are the others)
#   curl -s localhost:7101/v1/put -d '{"key":"a","value":"1"}'
#   docker-compose kill n1                        kill -9 one
#   docker-compose start n1                       it comes back with its disk
#   docker-compose down -v                        remove all of it
#
# Five nodes: RAFTCHECK_PEERS=$(make -s five) docker-compose --profile five up -d --build
# Works with docker-compose 1.29 and with Compose v2 (docker compose).

x-node: &node
  image: raftcheck-node:compose
  build:
    context: .
    # "prebuilt" takes bin/raftnode; "node" compiles, which needs a registry.
    target: ${RAFTCHECK_TARGET:-prebuilt}
  restart: "no"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: ["CMD", "/raftnode", "health"]
    interval: 2s
    timeout: 2s
    retries: 15
  # A node that is asked to stop is told first; one that does not heed is killed.
  stop_grace_period: 5s

x-env: &env
  RAFTNODE_PEERS: ${RAFTCHECK_PEERS:-n1=172.30.77.11,n2=172.30.77.12,n3=172.30.77.13}

services:
  raftcheck:
    profiles: [raftcheck] # so that "up" does not start it
    build:
      context: .
      # "raftcheck" compiles, which needs a registry; "raftcheck-prebuilt" takes bin/raftcheck.
      target: ${RAFTCHECK_TOOL_TARGET:-raftcheck}
      args: [GO_IMAGE]
    working_dir: /checkout
    volumes:
      - .:/checkout
      - ${TESTCONTAINERS_DOCKER_SOCKET_OVERRIDE:-/var/run/docker.sock}:/var/run/docker.sock
    environment: [TESTCONTAINERS_DOCKER_SOCKET_OVERRIDE, NO_COLOR]
    # raftcheck offers disk faults only if it sees that the engine's machine has this device.
    devices: [/dev/fuse]
    network_mode: bridge
    # A second Ctrl-C would not kill process 1.
    init: true
    # An interrupted run heals its faults, writes its report and removes its cluster.
    stop_grace_period: 1m

  n1:
    <<: *node
    hostname: n1
    environment: {<<: *env, RAFTNODE_ID: n1}
    networks: {raft: {ipv4_address: 172.30.77.11}}
    ports: ["127.0.0.1:7101:7000"]
    volumes: ["n1:/data"]
  n2:
    <<: *node
    hostname: n2
    environment: {<<: *env, RAFTNODE_ID: n2}
    networks: {raft: {ipv4_address: 172.30.77.12}}
    ports: ["127.0.0.1:7102:7000"]
    volumes: ["n2:/data"]
  n3:
    <<: *node
    hostname: n3
    environment: {<<: *env, RAFTNODE_ID: n3}
    networks: {raft: {ipv4_address: 172.30.77.13}}
    ports: ["127.0.0.1:7103:7000"]
    volumes: ["n3:/data"]
  n4:
    <<: *node
    profiles: [five]
    hostname: n4
    environment: {<<: *env, RAFTNODE_ID: n4}
    networks: {raft: {ipv4_address: 172.30.77.14}}
    ports: ["127.0.0.1:7104:7000"]
    volumes: ["n4:/data"]
  n5:
    <<: *node
    profiles: [five]
    hostname: n5
    environment: {<<: *env, RAFTNODE_ID: n5}
    networks: {raft: {ipv4_address: 172.30.77.15}}
    ports: ["127.0.0.1:7105:7000"]
    volumes: ["n5:/data"]

networks:
  raft:
    ipam:
      config:
        - subnet: 172.30.77.0/24

volumes: {n1: {}, n2: {}, n3: {}, n4: {}, n5: {}}
