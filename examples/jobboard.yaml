# A job scheduler of ours on hashicorp/raft (examples/jobboard), tested only with its own requests.
#   examples/build.sh jobboard 1.7.3
#   raftcheck test --system examples/jobboard.yaml --nodes 3
#   raftcheck explore --system examples/jobboard.yaml --system-option bugs=thin-snapshot
name: jobboard
binary: ../bin/jobboard-1.7.3
options: {bugs: ""} # names from jobboard/bugs.go, separated by commas
node:
  env: {BUGS: "{{.Options.bugs}}"}
  args: ["--id={{.Node.ID}}", "--addr={{.Node.Addr}}", '--cluster={{nodes "ID=ADDR" "," .Nodes}}', --data=/data]
  data: /data
port: 7100
election_timeout: 600ms
restart_after_disk_error: true
events: {library: hashicorp/raft}
status:
  path: /status
  answers: [{status: [200], is: ok}]
  leader: "{{.JSON.leader}}"
  term: "{{.JSON.term}}"
  role: "{{.JSON.role}}"
  commit: "{{.JSON.commit}}"
  applied: "{{.JSON.applied}}"
transfer: {method: POST, path: "/transfer?to={{.To.ID}}", answers: [{status: [200], is: ok}]}

api:
  pools:
    name: [a, b, c, d]
    number: [-1, 0, 1, 2, 5, 9]
    flag: [true, false]
    state: [pending, running, done, failed]
    label: [os, "os:linux", gpu]
    labels: [{os: linux}, {os: mac, gpu: "yes"}, {os: ""}]
  ignore: [served_by, leader_for_ms]
  writes:
    create-queue: {method: POST, path: /queues, json: {name: $name, capacity: $number?}, capture: {queue: id}}
    change-queue: {method: PATCH, path: /queues/$queue, json: {name: $name?, capacity: $number?, paused: $flag?}}
    delete-queue: {method: DELETE, path: /queues/$queue, query: {force: $flag?}}
    submit:
      {method: POST, path: /queues/$queue/jobs, capture: {job: id},
       json: {title: job $unique, priority: $number?, labels: $labels?}}
    change-job: {method: PATCH, path: /jobs/$job, json: {title: $name?, priority: $number?, labels: $labels?}}
    delete-job: {method: DELETE, path: /jobs/$job}
    finish: {method: POST, path: /jobs/$job/finish, json: {error: $name?}, weight: 2}
    add-worker: {method: POST, path: /workers, json: {name: $name}, capture: {worker: id}}
    delete-worker: {method: DELETE, path: /workers/$worker}
    claim: {method: POST, path: /workers/$worker/claim, json: {queue: $queue?}, weight: 3}
    change-settings:
      {method: PATCH, path: /settings,
       json: {default_priority: $number?, max_attempts: $number2?, max_claims: $number3?, keep_finished: $number4?}}
  reads:
    settings: {path: /settings}
    queues: {path: /queues}
    workers: {path: /workers, unordered: [workers]}
    jobs: {path: /jobs, query: {queue: $queue?, state: $state?, label: $label?}}
    queue: {path: /queues/$queue}
    job: {path: /jobs/$job}
    backlog: {path: /queues/$queue/backlog, query: {limit: $number?}, leader: true}
    load: {path: /load, query: {worker: $worker?}, leader: true}
