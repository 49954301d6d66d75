# Three members of etcd, for docs/TUTORIAL.md. Nothing here is specific to raftcheck.
x-etcd: &etcd
  build: .
  environment:
    ETCD_DATA_DIR: /data/etcd
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
    ETCD_HEARTBEAT_INTERVAL: 50
    ETCD_ELECTION_TIMEOUT: 500

services:
  etcd1:
    <<: *etcd
    command:
      - --name=etcd1
      - --initial-advertise-peer-urls=http://etcd1:2380
      - --advertise-client-urls=http://etcd1:2379
    volumes: ["etcd1:/data"]
  etcd2:
    <<: *etcd
    command:
      - --name=etcd2
      - --initial-advertise-peer-urls=http://etcd2:2380
      - --advertise-client-urls=http://etcd2:2379
    volumes: ["etcd2:/data"]
  etcd3:
    <<: *etcd
    command:
      - --name=etcd3
      - --initial-advertise-peer-urls=http://etcd3:2380
      - --advertise-client-urls=http://etcd3:2379
    volumes: ["etcd3:/data"]

volumes:
  etcd1:
  etcd2:
  etcd3:
