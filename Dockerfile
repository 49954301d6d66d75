# The images of a raftnode and of raftcheck: docker build --target TARGET -t NAME .
#
#   prebuilt            holds bin/raftnode, a static binary that was built before (make node)
#   raftcheck-prebuilt  holds bin/raftcheck (make build)
#   node                is the default. It compiles a raftnode in a Go image
#   raftcheck           compiles raftcheck, for docker-compose.yml. The image contains Go, so that
#                       raftcheck can compile changed nodes and planted bugs
#
# The prebuilt targets need no registry and no BuildKit. They come first, since the classic builder
# runs every stage above its target. For the same reason they must not fail if bin/ is missing: their
# patterns may match nothing, as long as COPY has another file.
#
# There is no VOLUME, since anonymous volumes carry no label by which they could be removed, and no
# EXPOSE, since some tools publish such a port on every address.
ARG GO_IMAGE=golang:1.26

FROM scratch AS prebuilt
COPY LICENSE bin/raftnod[e] /
ENTRYPOINT ["/raftnode"]

FROM scratch AS raftcheck-prebuilt
COPY LICENSE bin/raftchec[k] /
ENTRYPOINT ["/raftcheck"]

FROM ${GO_IMAGE} AS build
WORKDIR /src
COPY go.mod go.sum ./
COPY cmd/raftnode cmd/raftnode
COPY node node
RUN CGO_ENABLED=0 go build -trimpath -ldflags='-s -w' -o /out/raftnode ./cmd/raftnode

FROM scratch AS node
COPY --from=build /out/raftnode /raftnode
ENTRYPOINT ["/raftnode"]

FROM ${GO_IMAGE} AS raftcheck-build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags='-s -w' -o /out/ \
    ./cmd/raftcheck ./run/provision/asowner

FROM ${GO_IMAGE} AS raftcheck
COPY --from=raftcheck-build /out/raftcheck /out/asowner /
# The owner of the user's folder has no home in the image, and Go needs a directory for its cache.
ENV HOME=/tmp
ENTRYPOINT ["/asowner", "/raftcheck"]

# The last stage is the default.
FROM node
