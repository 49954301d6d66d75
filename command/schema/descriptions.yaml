# What editors show for each key. A section has the name of a Go struct, or is the path TYPE.KEY of
# a field. The section of a map lists all keys that the map may have, and the section of a string
# lists all its values.

# System files
spec:
  name: The name of the system in reports. The default is the name of this file without its extension.
  image: The image of the nodes. Set at most one of image, binary and dockerfile.
  binary: The executable of the nodes. Set at most one of image, binary and dockerfile.
  dockerfile: The Dockerfile of the nodes. Set at most one of image, binary and dockerfile.
  compose: A Compose file that describes the nodes.
  attach: A cluster that is already running, and the commands that inject faults into it.
  options: The options that --system-option sets. Each has a default, or a list of values for a search to choose from, of which the first is the default.
  max_value_bytes: The size of the largest value that clients can write; a template that can use .Options.
  secret: The options that hold passwords, tokens or keys. Their values are not shown.
  quick: Option values that make nodes hold elections and take snapshots quickly. A search uses them.
  node: How a node starts, and where it keeps its data.
  election_timeout: How long a majority takes to notice that its leader is gone. The default is 1s.
  network: Whether the containers of a run may reach other hosts.
  max_nodes: The largest cluster in which every node votes, if the store has such a limit.
  trace: Whether nodes print the events of docs/reference/TRACE.md.
  serves: Which nodes serve clients.
  values: Which values the store keeps.
  protos: The .proto files of the gRPC requests. Without them, raftcheck uses server reflection.
  proto_paths: The directories of the .proto files and of their imports.
  tls: Makes requests use TLS. Without it, SQL clients use TLS only if the server allows it.
  port: The port of all requests, or a list with a port for each node.
  headers: The headers of all requests. A header whose template yields nothing is not sent.
  init: The requests that form the cluster.
  postgres: Makes clients speak the PostgreSQL protocol, with built-in statements.
  mysql: Makes clients speak the MySQL protocol, with built-in statements.
  get: The request that reads .Key.
  put: The request that writes .Value to .Key.
  cas: The request that changes .Key from .Old to .New. Optional.
  status: The request for a node's status. Omit any field that the store does not report exactly.
  maintenance: Named requests that make a node do maintenance work, for the fault maintenance.
  transfer: The request that makes the leader hand over to the node .To.
  errors: Rules for the responses to all requests, tried after the request's own rules.
  program: A client program, in place of the requests.
  api: The store's own writes and reads, which are tested without a model.
  kinds: The kinds of node, such as voters and gateways.
  sharded: Whether the store has several Raft groups that "groups" cannot describe.
  groups: The fixed Raft groups of the store. Faults are aimed at single groups, and each group is checked.
  members: How members are listed, added and removed. With list alone, raftcheck only watches the voters.
  framing: How to recognize the messages between nodes, for faults that affect single messages.
  faults: Faults of your own, by name.
  operations: Requests for further operations, which enable further workloads.
  workloads: Requests for the store's own logs, queues, sets and other objects.
  features: What the store promises about its operations, such as versions or atomic_range.
  versions: Where to find the version in a response, for the feature versions.
  leader_hint: A template that finds the leader in a refusal.
  variants: Other configurations of the store to test.
  without: Faults to skip, because the store's promises do not hold under them; templates that can use .Options.
  alarms: Lines of a node's log that report a bug.
  events: Lines of a node's log that faults can wait for.
  reads: "What reads promise: linearizable (the default), sequential or eventual; a template."
  consistency: The isolation of transactions; a template. The default is strict-serializable.
  failover: "What a failover needs: any majority (the default), or a synchronous standby; a template that gives majority or standby."
  waive: Promises that are shown but do not affect the verdict.
  restart_after_disk_error: Whether a node that survives an error of its disk needs a restart.
spec.network:
  closed: They reach only each other. This is the default.
  open: They reach whatever the engine's machine can, and that machine. This needs Docker.
spec.serves:
  all: Every node serves clients. This is the default.
  leader: The other nodes refuse clients.
spec.values:
  numbers: The store keeps numbers. This is the default.
  text: The store keeps arbitrary text.
spec.operations:
  delete: Deletes a key.
  append: Appends to the text under a key.
  increment: Adds to the number under a key, and returns the new number. An absent key counts as 0.
  range: Reads all keys with a prefix, in order.
  page: Reads a limited number of keys with a prefix, from a start key on.
  txn: Executes a transaction.
  plain_txn: Executes a list of steps as a transaction without a condition, if there is no txn.
  put_guarded: Writes an absent key, guarded by a condition on all keys with a prefix. The condition is always true.
  get_stale: Reads the node's local value, which may be stale.
  get_at: Reads a key at an earlier version.
  grant: &grant Creates a key with a new lease.
  renew: &renew Renews a lease.
  revoke: &revoke Revokes a lease.
  open_session: Opens a session, in which requests may be sent twice.
  close_session: Closes a session. Optional.
  watch: Starts a watch. Only a client program can watch.
  events: Returns the next events of a watch. Only a client program can watch.
  unwatch: Ends a watch. Only a client program can watch.
spec.workloads:
  log: The requests for append-only logs.
  queue: The requests for a queue.
  set: The requests for a set.
  counter: The requests for a counter.
  append: The request for transactions on lists.
  lease: The requests for leases.
spec.workloads.log:
  append: Appends a message to a log, and may return its offset.
  read: Returns any number of messages from .Offset on. The outcome absent means that there are none.
spec.workloads.queue:
  enqueue: Adds an element.
  dequeue: Removes and returns an element. The outcome absent means that the queue is empty.
spec.workloads.set:
  add: Adds an element.
  read: Returns the elements as a list of numbers.
spec.workloads.counter:
  add: Adds to the counter, and returns the new number.
  read: Returns the number.
spec.workloads.append:
  txn: Executes the steps, and returns them with the results of the reads.
spec.workloads.lease:
  grant: *grant
  renew: *renew
  revoke: *revoke
  read: Reads the key of a lease.
spec.versions:
  get: A template for the version of the last change of the key.
  put: A template for the new version.
  cas: A template for the new version, or for the version of the other value that was found.
spec.variants:
  options: The values of options in this variant.
  nodes: The size of the cluster that this variant needs.
composeSpec:
  file: The Compose file, or a list of files that override each other.
  nodes: The services that faults are injected into. The default is the choice of raftcheck init, if no other choice is plausible.
  services: Further services to start. In a partition they stay with the majority, and no other fault touches them.
  profiles: The profiles whose services also start.
  env: Variables for interpolation; templates that can use .Options.
nodeSpec:
  entrypoint: Replaces the entry point of the image; a list of templates.
  args: The arguments of a node; a list of templates.
  first_args: Further arguments for a node's first start only; a list of templates.
  env: The environment variables of a node; templates.
  data: The path of the volume that survives kills, or a list with a path for each node.
  workdir: The working directory of a node.
  user: The user that a node runs as.
  files: Files to create for a node, by path; their contents are templates.
  writable: Further directories that get volumes, which belong to the node's user. Disk faults do not affect them.
  unconfined: Whether a node gets the privileges that docker run gives, even if its Compose file has read_only or cap_drop.
kindSpec:
  name: The name of the kind in reports and in targets.
  services: With compose, the services of the kind. Each replica is a node.
  count: Without compose, the number of nodes.
  votes: Whether the nodes are voters of Raft. Required.
  serves: Whether clients send their requests to the nodes. Required.
  needed: The cluster must be available only while at least this many of these nodes work.
  after: The kinds that must be ready before these nodes start.
  image: The image of this kind.
  binary: The executable of this kind.
  dockerfile: The Dockerfile of this kind.
  node: Keys that replace the keys of the file's node; env and files are merged.
  port: A port, a port for each node, or [] for none. The default is the file's port.
  status: The status request of this kind. Only kinds that vote inherit the file's request.
sqlSpec:
  user: A template for the user. The default is postgres, or root for MySQL, which is refused on a running cluster.
  password: A template for the password. The options that it uses are secret.
  database: A template for the database. The default is postgres, or raftcheck for MySQL.
  isolation: The isolation level, which also sets the default of consistency. The default is serializable, or repeatable read for MySQL.
  table: The statements that create the table raftcheck with the columns k and v; templates.
  session: Statements for each new connection; templates.
  errors: Rules for errors of COMMIT, which come before the built-in rules.
sqlRule:
  code: A SQLSTATE, or an error number of MySQL.
  message: A part of the error's message. Optional.
  is: Either fail, if the transaction has certainly not committed and never will, or unknown.
attachSpec:
  endpoints: The host and port of each node, such as db1.staging:2379. The nodes are n1, n2 and so on, in this order.
  names: A name for each node, for .Node.Name and to recognize the node in responses. The default is its host.
  load_balancer: The host and port of a load balancer, which gets all requests of clients. Fault commands also need names or endpoints.
  timeout: The time limit of each command. The default is 1m.
  kill: The command that kills .Node; a list of templates. It requires start.
  stop: The command that shuts .Node down gracefully; a list of templates. It requires start.
  start: The command that starts .Node again; a list of templates.
  pause: The command that pauses .Node; a list of templates. It requires resume.
  resume: The command that resumes .Node; a list of templates.
  cut_link: The command that makes .Node drop the packets from .Peer; a list of templates. It requires restore_link.
  restore_link: The command that makes .Node accept the packets from .Peer again; a list of templates.
  shift_clock: The command that shifts the clock of .Node by .Offset, in seconds with a sign; a list of templates. It requires restore_clock.
  restore_clock: The command that corrects the clock of .Node; a list of templates.
  log: The command that streams the log of .Node from the time .Since; a list of templates.
tlsSpec:
  ca: The PEM file of the certificate authority. Without it, any certificate is accepted, or with attach, any that this machine trusts.
  skip_verify: Accepts any certificate, also on a cluster that is already running.
  server_name: A template for the name in a node's certificate. The default is its address.
opSpec: &request
  method: The HTTP method.
  path: A template for the path of an HTTP request. A request has one of path, grpc, resp and sql.
  type: The content type of the HTTP body.
  headers: HTTP headers or gRPC metadata, which override the headers of the file; templates.
  body: A template for the HTTP body, or for the gRPC message in JSON.
  answers: Rules that interpret the response. The first matching rule applies; without a match, the outcome is unknown.
  value: A template for the value in the response.
  grpc: The name of the gRPC method.
  sql: A template for a SQL statement, whose first row becomes .JSON. It requires the key postgres or mysql.
  resp: A RESP command and its arguments; a list of templates.
  port: Overrides the port of the file, with one port or a list with a port for each node.
  plaintext: Whether the request is sent without TLS, even if the file sets tls.
  before: Requests that are sent first, as a part of the same operation.
  keep: Named templates that extract values from an ok response. Later requests find the values in .Kept.
  prepares: Whether this request only prepares the operation, and has no effect by itself.
rule:
  status: The statuses that the rule matches. The default is every status.
  when: A template for a condition that must hold, such as {{eq .Body "OK"}}.
  is: The outcome of an operation whose response matches.
  redirect: A template for the node at which a failed operation is tried again.
rule.is:
  ok: The operation happened.
  absent: The key does not exist.
  other: A cas found another value.
  follower: The node is not the leader. Only for responses to status.
  refused: The store has declined one of its own requests, which is an ordinary response. Only in the section api.
  fail: The operation did not happen, and never will.
  unknown: The operation may have happened.
apiSpec:
  pools: The values of arguments, by the name of their pool. A request has $NAME in place of an argument.
  writes: The requests that change the store, by name.
  reads: The requests whose responses are compared between nodes, by name.
  answers: Rules for the responses to all these requests, tried after the request's own rules.
  drafted_from: The descriptions from which init has drafted the requests. doctor reads them again.
  settle: How long the state may change by itself after a write, as when an object expires.
  ignore: &ignore The paths of the fields that may differ, such as header.term or jobs.*.age. A suffix such as @404 restricts a path to that status.
  unordered: &unordered The paths of the lists that have no order.
apiRequest:
  <<: *request
  json: The body or the gRPC message, written as YAML. $NAME? is an optional argument.
  query: The names and values of the query of the URL. $NAME? is an optional argument.
  form: The fields of a form, which is URL-encoded unless type is multipart/form-data. $NAME? is an optional argument.
  poll: Makes a write that gets status 202 wait for its result. The value {} polls the Location of that response.
  capture: The path of the IDs in a successful response, or header:NAME, by the pool to which they are added. From header:location, the ID is the last segment of the path.
  next_page: "The path of the token of a list's next page, or header:NAME, by the parameter that takes it, as in {after: meta.next}. By default, the usual names are tried. The value {} says that the read has no pages."
  response_headers: The headers of a successful response to the read that are compared, besides ETag.
  weight: How often the write is sent, from 1 to 100. The default is 4 with capture, and otherwise 1.
  leader: Whether only the leader answers the read, even if followers forward it. The default follows from serves.
  unique: A path or a jq expression. No two successful responses to this write have the same value there; for a read, no response has it twice.
  increases: A path or a jq expression. The number there grows in real time, for each combination of arguments. That of a read may stay the same.
  always: A jq condition that holds for each successful response. The arguments are its variables.
  ignore: *ignore
  unordered: *unordered
pollSpec:
  path: A template over the first response, for the path to poll on the same node. The default is the path and the query of its Location.
  until: A template for a condition over the polled response that ends the polling. By default, it ends when the task no longer says that it is under way.
initSpec:
  <<: *request
  for: "The nodes that the step is sent to in turn: first (the default), others, all, or the name of a kind."
  at: With the value first, the step goes to the first node instead of .Node.
  repeat_if: Responses after which the step is repeated for the node that sent them. The default for a login is HTTP status 401 or gRPC code 16.
symptom:
  status: The statuses that match. The default is every status.
  when: A template for a condition that must hold, such as {{contains .Body "sealed"}}.
statusSpec:
  <<: *request
  leader: A template for the ID, name or address of the leader.
  term: A template for the node's current term.
  role: A template for the node's role, leader or follower. By default it follows from leader.
  commit: A template for the commit index.
  applied: A template for the index of the last applied entry.
  digest: A template for a digest of the state. Nodes with equal applied must have equal digests.
  members: A template for the voters of the Raft group .Group, as a list or separated by spaces or commas.
  version: A template for the version of the program.
groupsSpec:
  names: The names of the groups, which templates get as .Group.
  of_key: A template for the name of the group that stores .Key. By default the groups take turns.
operationSpec:
  <<: *request
  version: A template for the version in the response.
  more: A template that says whether there are further keys.
  lease: A template for the ID of the lease.
  ttl_ms: A template for the granted lifetime of the lease, in milliseconds.
  session: A template for the ID of the session.
  offset: A template for the offset of the appended message. Optional.
  items: A template that yields the results as a JSON list.
  item: Templates that get an element of items as .Item.
operationSpec.item:
  key: A template for the key of the item.
  found: A template that says whether the key exists.
  value: A template for the value of the item.
  version: A template for the version of the item.
  offset: A template for the offset of the message in its log.
programSpec:
  image: The image in which the client program runs.
  binary: The executable of the client program. With an image, it may be a script.
  command: The command of the client program; a list of templates.
  workloads: The workloads whose operations the program implements. The default is register.
  lacks: "The features that the program lacks: cas, status, or leader (its status names no leader)."
  operations: The operations that the program has besides get, put and cas.
  maintenance: The maintenance tasks that the program can run on its node.
  transfer: Whether the program can transfer leadership.
  leader_hint: Whether an error of the program may name the leader.
membersSpec:
  add_first: Whether a node must be added before its process starts.
  wipe: Whether a former member rejoins with an empty disk.
  learners: Whether set also makes .Learners the members without a vote.
  join: How a joining node starts. These keys take precedence over node.
  list: The request for the members that a node knows.
  add: The request that makes .Member a voting member.
  add_learner: The request that adds .Member without a vote.
  promote: The request that promotes .Member to a voter.
  demote: The request that demotes .Member to a learner.
  remove: The request that removes .Member.
  set: The request that makes .Voters the voting members in one change, in place of add and remove.
  functions: The membership operations that a client program implements, in place of the requests.
joinSpec:
  entrypoint: The entry point of a joining node.
  args: The arguments of a joining node.
  more_args: Arguments that follow the other arguments.
  env: The environment variables of a joining node.
  files: The files of a joining node, by path.
listSpec:
  <<: *request
  voters: A template for the voting members.
  learners: A template for the members without a vote.
framingSpec:
  port: The port on which nodes listen for each other. For HTTP and gRPC, the default is every port.
  opening: The first bytes of a connection with messages. Other connections are left alone.
  opening_size: The number of bytes before the first message. The default is the size of opening.
  opening_texts: The number of strings that follow the opening. Each is a length byte followed by that many bytes.
  header_size: The number of bytes before each message, which the length does not count.
  length_at: The offset of the length in the header.
  length_size: "The number of bytes of the length: 1, 2, 4 or 8."
  big_endian: Whether the length is big-endian.
  lines: Whether each message is a line.
  repeatable: The paths or gRPC methods whose requests may arrive twice.
  unordered: The gRPC streams whose messages may be lost or reordered.
faultSpec:
  doc: A line that describes the fault.
  targets: The roles from which plans choose a random target. The default is leader, follower and minority.
  harms: What the fault may do to its nodes, or [] for nothing. Checkers excuse nothing else.
  inject: The actions that start the fault on a node.
  verify: Actions that succeed while the fault is in effect. Optional.
  undo: The actions that end the fault, or [] for none. They must also succeed if the fault is not in effect.
actionSpec:
  <<: *request
  command: A command, in place of a request; a list of templates.
  exec: A command that runs inside the node, with its files; a list of templates. The program self is the node's own.
  signal: A signal for the node's first process; one of HUP, INT, QUIT, TERM, USR1 and USR2.
  stop: Ends the node's processes with TERM or KILL.
  start: Starts the stopped node; {} for its usual arguments.
startSpec:
  args: Replaces the node's arguments until its next restart; a list of templates.
  extra_args: Follows the node's arguments until its next restart; a list of templates.
Alarms:
  patterns: Patterns of your own.
  "off": The names of built-in patterns that do not apply.
  ignore: Regular expressions for lines that are never alarms.
AlarmPattern:
  name: The name of the failure in reports.
  match: A regular expression for one line of a node's output.
  excusable: Whether a correct node may print the line with a broken disk, when short of memory, or while it shuts down.
LogEvents:
  library: "The Raft library whose built-in patterns apply: go.etcd.io/raft or hashicorp/raft."
  patterns: Regular expressions by the name of an event, which replace the library's patterns.

# Settings. The other settings have the help of their flags.
settings:
  system_options: The options of the system, by name; raftcheck list shows them.
  load: The shape of the load. The workload chooses what is not set.
Load:
  keys: How many objects are in use at once.
  skew: The exponent of Zipf's law that makes some keys hot; more than 1 and at most 10.
  reads: The share of operations that read, between 0 and 1.
  value_bytes: The size of the largest value.
  volume: The total size of large values, in bytes. After that, all values are short.
  burst: Multiplies the rate in the last fifth of every burst_every.
  burst_every: The time between the starts of two bursts.
  lull: The length of write pauses, in which clients only read.
  clients: "Which clients change their node after a failure: half, roaming (all), pinned (none), or rotating (all, and they use every node in turn)."
  focus: The first letter of the keys to which the workload mixed sends most operations.
  readers: "Additional clients that only read: each (a client for each node) or none."
  parts: Whether the workload mixed has watches and leases (all) or not (basic).
  writes: Whether the workload whole-api sends all writes (all), or leaves out some by its seed, as in a search (some).

# Plans
planFile:
  keep_majority: The default of keep_majority for all steps.
  steps: &steps The faults and their times. Steps may overlap.
  client_steps: The writes and checkpoints of the only client, in place of random writes. A story is easier to write.
ClientStep:
  at: Orders the step among the injections and heals.
  compare: Makes a checkpoint.
  send: The name of a write in the section api.
  with: The arguments of the write. $job1 is the ID that an earlier step has named job1.
  as: Names for the IDs in the response. Each begins with the name of its pool.
  to: With the value follower, the write goes to a follower instead of the leader.
  times: How often the write is sent.
  accepted: How often the store accepted the write when the failure showed. The default is 1. A run with less than half as many is UNKNOWN.
Step:
  step: The number of the step. The default is its position.
  fault: The name of the fault; see raftcheck list.
  target: The role or the node that the fault affects, such as leader or n3, or a list of targets.
  at: When the fault is injected, counted from the start of the clients.
  for: How long the fault lasts.
  seed: The seed of the fault's random choices.
  "on": The event that the fault waits for, such as become_leader, or several joined by +.
  within: How long the fault waits for its event or window.
  during: The window that the fault waits for, such as catch-up.
  scenario: The scenario that the step is a part of. Such steps wait for the earlier steps.
  checkpoint: "Compares the responses to the store's own reads: after the step, or around it, with no writes between."
  meets: "Makes the fault meet one of the store's own writes in flight, which goes to: leader or follower."
  keep_majority: Whether to skip the fault if it would leave no healthy quorum.
  params: The parameters of the fault, by name.
  chosen: The fault's random choices in an earlier run, which it repeats.

# Suites
settingsFile:
  known: A file of known issues, which are not failures.
suiteFile:
  known: A file of known issues, relative to the suite file. The flag --known replaces it.
  systems: The systems to test. An entry is a name, a file, or a map of settings.
  workloads: The workloads of the matrix. An entry is a name or a map of settings.
  faults: The sets of faults of the matrix. An entry is a value of --faults or a map of settings.
  seeds: The fixed seeds with which every combination runs.
  new_seeds: The number of random seeds with which every combination runs.
  owners: The owners of failures, by a regular expression for the name of a failure or a system.
  regressions: Regression files to run, or their directories.
  budget: How long the suite may take. With a search, the default is 1h.
  search: Whether to search for bugs until the budget ends, or a map of settings that apply only to the search.
  controls: Whether to run the controls, which show that the setup detects simulated bugs.
  retention: Which runs of earlier nights stay in the runs directory. By default, all runs stay.
suiteRetention:
  nights: The number of nights whose runs stay, including tonight; 1 to 14.
  size: A size limit, such as 500MB. The oldest runs are removed until the rest fit.
suiteControls:
  accept: The controls that the setup may miss.
suiteEntry:
  name: The name of the entry in reports.

# Known issues
knownFile:
  known: Known failures, which do not make the result invalid.
issue:
  name: The name of the issue in reports.
  promise: Restricts the issue to a promise, given by its term, its description or its checker.
  workload: Restricts the issue to a workload.
  system: Restricts the issue to a system.
  failure: The name that a suite gives to a failure. It matches the effects of the failure too.
  finding: The name of a failure or of a class of findings. It matches no effects. An issue needs finding, failure or evidence.
  evidence: A regular expression for the text of findings.
  fields: The paths at which one of the store's own reads may differ, such as jobs.state. Without this key, it may differ anywhere.
  until: The last day on which the issue applies, such as 2027-01-31.

# Regression files
Comparison:
  nodes: The number of nodes that answered the read.
  across: The read was compared across a fault.
  refused: The store always refused the request.
  ignore: The paths that were ignored.
  unordered: The lists that had no order.
  promise: The path or the expression of the promise that was broken.
  fields: The fields that differed. A new rule that cannot hide them is harmless.
  shown: Those of the fields that right responses had too. A run without them does not pass.
regressionFile:
  failure: The name of the failure that the file guards against.
  checkers: The checkers that found the failure. A run passes only if they say valid.
  promised: The reads and the consistency that the failure broke. A run that promises less does not pass.
  alarms: The alarms of the system when a log showed the failure. A run that ignores more lines does not pass.
  compared: How the read was compared when its responses differed. A run that compares it less strictly does not pass.
  optional_faults: The faults in the steps that need not take effect for a run to pass.
  other_failures: Other failures that the same checkers found in the build with the failure. A run with only those counts towards a fix.
  failure_rate: How often the build with the bug failed, such as 7 of 10.
  measured_on: The runtimes on which failure_rate holds. A run on another runtime does not pass.
  runs: The number of runs that must pass. By default it follows from failure_rate.
  steps: *steps
  story: "In place of steps: the store's own writes (send), faults (fault, heal) and checkpoints (compare), in their order."
  repeat: How many times the steps are played in a run.
  repeat_every: The time between the starts of two repetitions.
  focused: Vary the timing of the repetitions in each run, and inject steps with when=throughout only once.
