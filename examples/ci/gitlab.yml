# A suite on GitLab each night, in four parts that the second job merges, and a release gate for each tag.
#
# Write nightly.yaml once, and commit it. It has search: true and budget: 1h.
#   raftcheck init --suite --system store.yaml > nightly.yaml
# The gate expects the last release as bin/last-good, and the new build as bin/candidate. Once you have
# known issues, add --known known.yaml to it.
#
# The runner needs the options in docs/reference/RUNTIMES.md: cap_add, security_opt and devices of [runners.docker] in
# its config.toml. The cache has only suite.json and the open failures, so the artifacts have only tonight's
# runs. Nights run only on the default branch.
# For --bisect-from, set the variables GIT_DEPTH: 0 and, if there are submodules,
# GIT_SUBMODULE_STRATEGY: recursive.
stages: [night, morning, release]

.raftcheck:
  image: golang:1.26
  variables:              # after_script gets a new container, which shares only the builds directory
    GOBIN: $CI_BUILDS_DIR/raftcheck-$CI_CONCURRENT_ID/bin
    XDG_STATE_HOME: $CI_BUILDS_DIR/raftcheck-$CI_CONCURRENT_ID/state
  before_script:          # name a commit in place of latest, so that all jobs have one version
    - go install github.com/raftcheck/raftcheck/cmd/raftcheck@latest
    - export PATH="$GOBIN:$PATH"
  after_script:           # heals the faults of a cancelled run; GitLab skips it after the job's timeout
    - $GOBIN/raftcheck cleanup

raftcheck:
  stage: night
  extends: .raftcheck
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH}]
  parallel: 4
  variables:              # a night without the cache is UNKNOWN, since it has lost the open failures
    RAFTCHECK_EARLIER_NIGHTS: "true"   # so is the very first night
  timeout: 80m            # more than the budget; the default is one hour
  cache: {key: raftcheck, paths: [store/suite/suite.json, store/suite/open/], policy: pull}
  script:
    - raftcheck suite nightly.yaml --keep-last 50
      --seed $CI_PIPELINE_ID --shard $CI_NODE_INDEX/$CI_NODE_TOTAL
      --runs-dir store/$CI_NODE_INDEX --out store/suite   # runs of two shards may have the same name
  artifacts: {when: always, expire_in: 1 day, paths: [store/]}   # the next job keeps them

raftcheck merge:
  stage: morning
  extends: .raftcheck
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH, when: always}]
  cache: {key: raftcheck, paths: [store/suite/suite.json, store/suite/open/], policy: push, when: always}
  script: ["raftcheck suite merge store --out store/suite"]
  artifacts: {when: always, expire_in: 14 days, paths: [store/], reports: {junit: store/suite/junit.xml}}

raftcheck gate:
  stage: release
  extends: .raftcheck
  rules: [{if: $CI_COMMIT_TAG}]
  timeout: 80m
  script:
    - raftcheck compare bin/last-good bin/candidate --system store.yaml --search --budget 1h
  artifacts: {when: always, expire_in: 14 days, paths: [store/], reports: {junit: store/compare/junit.xml}}
