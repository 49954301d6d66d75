# Three members of etcd behind two gRPC proxies. ../etcd-proxies.yaml says how to make the image.
x-server: &server
  image: debian-etcd
  environment:
    ETCD_DATA_DIR: /var/lib/etcd/data
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
    ETCD_HEARTBEAT_INTERVAL: 50
    ETCD_ELECTION_TIMEOUT: 500
    ETCD_SNAPSHOT_COUNT: ${SNAPSHOT_COUNT:-100000}
    ETCD_LOGGER: zap

services:
  etcd1:
    <<: *server
    command: >-
      etcd --name=etcd1 --initial-advertise-peer-urls=http://etcd1:2380
      --advertise-client-urls=http://etcd1:2379
    volumes: ["etcd1:/var/lib/etcd"]
  etcd2:
    <<: *server
    command: >-
      etcd --name=etcd2 --initial-advertise-peer-urls=http://etcd2:2380
      --advertise-client-urls=http://etcd2:2379
    volumes: ["etcd2:/var/lib/etcd"]
  etcd3:
    <<: *server
    command: >-
      etcd --name=etcd3 --initial-advertise-peer-urls=http://etcd3:2380
      --advertise-client-urls=http://etcd3:2379
    volumes: ["etcd3:/var/lib/etcd"]
  proxy:
    image: debian-etcd
    command: >-
      etcd grpc-proxy start --listen-addr=0.0.0.0:23790
      --endpoints=etcd1:2379,etcd2:2379,etcd3:2379
    deploy: {replicas: 2}
    depends_on: [etcd1, etcd2, etcd3]

volumes:
  etcd1:
  etcd2:
  etcd3:
