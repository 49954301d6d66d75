// The program jobboard is a job scheduler on the library hashicorp/raft. Clients submit jobs to
// queues, and workers claim and finish them. It is an application to test: the environment variable
// BUGS switches on bugs by name, separated by commas. Without it, the program is meant to be
// correct.
//
//	jobboard --id n1 --addr 10.0.0.1 --cluster n1=10.0.0.1,n2=10.0.0.2,n3=10.0.0.3 --data DIR
//
// Peers connect to port 7101 and clients to port 7100. A node takes a snapshot about every 20
// entries and keeps only the last 5 entries that it covers.
//
// # Requests and responses
//
// Bodies are JSON objects. An empty body counts as {}. Below, a question mark means that a field
// is optional; every query parameter of the application's routes is optional too. A request that
// creates an object returns 201, and other successful requests return 200.
//
// An error is {"error": text}. The status is 400 for an invalid request or an unknown field, 404
// for an unknown ID, and 409 for a conflict with the state; these requests change nothing. It is
// 503 if no leader is known, forwarding fails or the leader cannot commit; a write may then still
// take effect.
//
// # Objects
//
//	queue     {id, name, capacity, paused}
//	job       {id, queue, title, priority, labels, state, position, attempts, worker, last_error,
//	          created_at}
//	worker    {id, name, completed}
//	settings  {default_priority, max_attempts, max_claims, keep_finished}
//
// The server generates the IDs (q-1, j-1, w-1) and never reuses one. Names, titles and label keys
// have 1 to 100 bytes. Two queues cannot have the same name, nor can two workers. A queue's
// capacity, 0 to 1000, limits its pending and running jobs; 0 means no limit.
//
// A job's priority is 0 to 9, and its labels map strings to strings. Its state is pending,
// running, done or failed. It gets a new, higher position whenever it becomes pending. Jobs are
// claimed by highest priority, then by lowest position. The field worker is empty unless the job
// is running. The leader sets created_at once, and all nodes report the same value.
//
//	setting           range     default  meaning
//	default_priority  0 to 9    5        priority of a job that is submitted without one
//	max_attempts      1 to 100  3        claims after which an error makes a job fail for good
//	max_claims        1 to 100  4        running jobs per worker
//	keep_finished     0 to 1000 20       done and failed jobs per queue that outlast a finish
//
// # Writes
//
// Followers forward writes to the leader. A write returns the object that it created, changed or
// deleted.
//
//	POST   /queues              {name, capacity?}; 409 if the name is taken
//	PATCH  /queues/{id}         {name?, capacity?, paused?}; 409 if the name is taken
//	DELETE /queues/{id}         deletes its jobs too; 409 if one is running, unless ?force=true
//	POST   /queues/{id}/jobs    {title, priority?, labels?}; 409 if the queue is full
//	PATCH  /jobs/{id}           {title?, priority?, labels?}; merges the labels, and an empty value
//	                            removes one; 409 if the job is done or failed
//	DELETE /jobs/{id}           409 if the job is running
//	POST   /jobs/{id}/finish    {error?}; without an error the job is done, and with one it becomes
//	                            pending or failed; deletes the queue's finished jobs with the lowest
//	                            positions beyond keep_finished; 409 unless the job is running
//	POST   /workers             {name}; 409 if the name is taken
//	DELETE /workers/{id}        makes its running jobs pending again
//	POST   /workers/{id}/claim  {queue?}; starts and returns the next job of that queue or of all
//	                            queues, except paused ones; 409 if there is none or the worker has
//	                            max_claims jobs
//	PATCH  /settings            {default_priority?, max_attempts?, max_claims?, keep_finished?}
//
// # Reads
//
// Each node serves these reads from its own state, which may lag behind the leader's:
//
//	GET /queues       {queues, served_by}, by name
//	GET /queues/{id}  the queue
//	GET /jobs         {jobs, served_by}, by position; filters ?queue=ID, ?state=STATE, and
//	                  ?label=KEY or ?label=KEY:VALUE
//	GET /jobs/{id}    the job
//	GET /workers      {workers, served_by}, in no defined order
//	GET /settings     the settings
//
// Only the leader serves these reads, from memory that it builds when it takes over. Followers
// forward them. They reflect every acknowledged write.
//
//	GET /queues/{id}/backlog  {jobs, served_by}: the IDs of the queue's pending jobs in the order of
//	                          claims, even if it is paused; ?limit=N returns the first N, N >= 1
//	GET /load                 {running, leader_for_ms, served_by}: running maps the ID of each
//	                          worker that has running jobs to their number; filter ?worker=ID
//
// Two fields differ between nodes or times although the state is the same: served_by is the node
// that produced the response, and leader_for_ms is the time since it took over.
//
// # Cluster
//
//	GET  /status          {id, term, role, leader, commit, applied} of this node; its reads reflect
//	                      at least the entries up to applied
//	POST /transfer?to=ID  makes that node the leader; followers forward it
package main

import (
	"flag"
	"log"
	"net"
	"net/http"
	"os"
)

const (
	peerPort   = "7101"
	clientPort = "7100"
)

func main() {
	id := flag.String("id", "", "name of this node")
	addr := flag.String("addr", "", "its address")
	cluster := flag.String("cluster", "", "all nodes: n1=10.0.0.1,n2=10.0.0.2")
	data := flag.String("data", "", "directory for the log and the snapshots")
	flag.Parse()
	if err := enableBugs(os.Getenv("BUGS")); err != nil {
		log.Fatal(err)
	}
	if *id == "" || *addr == "" || *cluster == "" || *data == "" {
		log.Fatal("--id, --addr, --cluster and --data are required")
	}
	n, err := openNode(*id, *addr, *cluster, *data)
	if err != nil {
		log.Fatal(err)
	}
	go n.watchLeadership()
	log.Fatal(http.ListenAndServe(net.JoinHostPort(*addr, clientPort), n.handler()))
}
