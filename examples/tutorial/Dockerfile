# The image of docs/TUTORIAL.md. Build the binary first:
#   ../build.sh etcd 3.5.5 bin/etcd
FROM scratch
COPY bin/etcd /etcd
ENTRYPOINT ["/etcd"]
