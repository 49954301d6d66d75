# A tag that begins with v becomes a release: archives of static programs, and the images.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write
  packages: write

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v6
        with:
          # go.mod names the oldest release that works, which lacks all later fixes.
          go-version: "1.26"
          check-latest: true
      - run: make release
      - name: what is released tests a cluster in containers, away from the checkout
        run: .ci/installed archive image
      - name: push the images
        env:
          REGISTRY: ghcr.io/${{ github.repository_owner }}/
          TOKEN: ${{ secrets.GITHUB_TOKEN }}
        run: |
          REGISTRY=$(echo "$REGISTRY" | tr '[:upper:]' '[:lower:]')
          echo "$TOKEN" | docker login ghcr.io -u "$GITHUB_ACTOR" --password-stdin
          make release-images REGISTRY="$REGISTRY"
          docker push "${REGISTRY}raftcheck-node:$GITHUB_REF_NAME"
          docker push "${REGISTRY}raftcheck:$GITHUB_REF_NAME"
      - name: publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" dist/* --generate-notes

  macos:
    runs-on: macos-latest
    needs: release
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
      - name: a saved run is judged and shown on macOS
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release download "$GITHUB_REF_NAME" --pattern '*-darwin-arm64.tar.gz'
          tar -xzf raftcheck-*-darwin-arm64.tar.gz --strip-components=1 -C "$RUNNER_TEMP"
          code=0
          "$RUNNER_TEMP/raftcheck" check cmd/raftcheck/program/testdata/first-format || code=$?
          [ "$code" = 1 ]
