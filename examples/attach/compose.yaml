# Three members of etcd for ../attach-docker.yaml. Each member has a sidecar that owns its network
# namespace, so its links can be cut and restored even while it is down or paused.
x-sidecar: &sidecar
  image: attach-etcd
  command: nft monitor # keeps the container running, and logs the changes of its firewall
  cap_add: [NET_ADMIN]
  stop_signal: SIGKILL

x-member: &member
  image: attach-etcd
  environment:
    ETCD_DATA_DIR: /var/lib/etcd/data
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_INITIAL_CLUSTER: >-
      etcd1=http://etcd1-net:2380,etcd2=http://etcd2-net:2380,etcd3=http://etcd3-net:2380
    ETCD_HEARTBEAT_INTERVAL: 50
    ETCD_ELECTION_TIMEOUT: 500
    ETCD_LOGGER: zap

services:
  etcd1-net: {<<: *sidecar, container_name: etcd1-net, ports: ["127.0.0.1:23791:2379"]}
  etcd2-net: {<<: *sidecar, container_name: etcd2-net, ports: ["127.0.0.1:23792:2379"]}
  etcd3-net: {<<: *sidecar, container_name: etcd3-net, ports: ["127.0.0.1:23793:2379"]}
  etcd1:
    <<: *member
    container_name: etcd1
    network_mode: service:etcd1-net
    command: >-
      etcd --name=etcd1 --initial-advertise-peer-urls=http://etcd1-net:2380
      --advertise-client-urls=http://localhost:23791
  etcd2:
    <<: *member
    container_name: etcd2
    network_mode: service:etcd2-net
    command: >-
      etcd --name=etcd2 --initial-advertise-peer-urls=http://etcd2-net:2380
      --advertise-client-urls=http://localhost:23792
  etcd3:
    <<: *member
    container_name: etcd3
    network_mode: service:etcd3-net
    command: >-
      etcd --name=etcd3 --initial-advertise-peer-urls=http://etcd3-net:2380
      --advertise-client-urls=http://localhost:23793
