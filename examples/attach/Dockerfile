# Without a registry, this command makes an equivalent image:
#   mmdebstrap --variant=extract --include=etcd-server,nftables bookworm |
#     docker import - attach-etcd
FROM debian:bookworm-slim
RUN apt-get update && apt-get install -y --no-install-recommends etcd-server nftables
