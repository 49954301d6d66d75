package simulate

import (
	"container/heap"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// Kubernetes simulates clients that use etcd as Kubernetes does: some repeatedly list all pods,
// page by page, and the others change a pod if it has not changed since they last saw it. Each
// operation takes 1 to 6 ms. In every fifth second no operation gets a response, but half of the
// changes still take effect. One extra client per node watches all pods through that node.
type Kubernetes struct {
	// Ops is the total number of operations, Clients the number of concurrent clients. Nodes is the
	// number of nodes; without any there are no watches.
	Ops, Clients, Nodes int
	// Stale injects a list, in the last tenth of the run, that shows the state 20 ms before it began.
	// Missed injects a watch that lacks an event.
	Stale, Missed bool
	Seed          uint64
}

// podCount is the approximate number of pods, prefix is the prefix of their keys, and pageSize is
// the maximum number of pods in one response.
const podCount, prefix, pageSize = 10, "/registry/pods/", 10

const millisecond = 1_000_000

// object is a JSON object.
type object = map[string]any

// pod is a key with its value, as in the response to a range request.
type pod struct {
	Key                  string
	Value                object
	ModRevision, Version int64
}

// kubeOp is an operation that is under way.
type kubeOp struct {
	client         int
	call, ret      int64
	input, output  object
	key            string   // the key that it changes, or the first key that it lists
	value          string   // empty for a delete
	expected       int64    // the revision of the key that the client last saw
	write, dropped bool     // dropped: it never takes effect
	listing        *listing // the listing that a range request continues, or nil
}

// listing is the state at a revision, of which a client has seen the first pages.
type listing struct {
	pods     []pod // the pods on the remaining pages
	revision int64
}

// kubeRun is a simulation. Its events refer to operations by index.
type kubeRun struct {
	Kubernetes
	rng           *rand.Rand
	events        eventQueue
	ops           []*kubeOp
	pods          map[string]pod
	snapshots     [2]map[string]pod // two snapshots of pods; the first is at least 20 ms old
	snapshotTime  int64             // when the second snapshot was taken
	seen          map[string]pod    // the state that all clients know, since they watch
	revision      int64
	created       int
	clientIDs     []int      // by client, the ClientId of its operations
	listings      []*listing // by client; nil if it begins a new one
	persisted     []object
	changes       []podChange
	staleInjected bool // the stale list was injected
}

// podChange is an event for watches.
type podChange struct {
	at, revision int64
	event        object
}

// Write runs the simulation, and writes the operations of each client to dir in the format of
// etcd's robustness tests, client-N/operations.json. The changes that took effect are in
// persisted.json, in order.
func (k Kubernetes) Write(dir string) error {
	r := &kubeRun{Kubernetes: k, rng: rand.New(rand.NewPCG(k.Seed, 10)), revision: 1,
		pods: map[string]pod{}, clientIDs: make([]int, k.Clients), listings: make([]*listing, k.Clients)}
	for c := range k.Clients {
		r.clientIDs[c] = c + 1
		heap.Push(&r.events, event{int64(c+1) * 1000, callEvent, int32(c)})
	}
	nextClientID := k.Clients + 1
	logs := make([][]byte, k.Clients)
	for r.events.Len() > 0 {
		switch e := heap.Pop(&r.events).(event); e.kind {
		case callEvent:
			if len(r.ops) < k.Ops {
				r.begin(int(e.op), e.at)
			}
		case effectEvent:
			r.apply(r.ops[e.op], e.at)
		case returnEvent:
			o := r.ops[e.op]
			r.seen = maps.Clone(r.pods)
			line, err := json.Marshal(object{"ClientId": r.clientIDs[o.client], "Input": o.input,
				"Call": o.call, "Output": o.output, "Return": o.ret})
			if err != nil {
				return err
			}
			logs[o.client] = append(append(logs[o.client], line...), '\n')
			if o.write && o.output["Error"] != nil { // it may still take effect
				r.clientIDs[o.client] = nextClientID
				nextClientID++
			}
			heap.Push(&r.events, event{e.at + 1 + r.rng.Int64N(6*millisecond), callEvent, int32(o.client)})
			r.ops[e.op] = nil
		}
	}
	for c, log := range logs {
		if err := save(dir, c+1, "operations.json", log); err != nil {
			return err
		}
	}
	for n := range k.Nodes {
		log, err := r.watch(n)
		if err == nil {
			err = save(dir, k.Clients+n+1, "watch.json", log)
		}
		if err != nil {
			return err
		}
	}
	raw, err := json.Marshal(r.persisted)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "persisted.json"), raw, 0o644)
}

func save(dir string, client int, name string, content []byte) error {
	dir = filepath.Join(dir, "client-"+strconv.Itoa(client))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, name), content, 0o644)
}

// watch returns the log of a client that watches all pods through a node. The client starts a new
// watch every second, where the last one ended. Changes arrive 1 to 50 ms late, sometimes in
// batches.
func (r *kubeRun) watch(node int) (log []byte, err error) {
	missed := -1
	if r.Missed && node == 0 {
		missed = len(r.changes) / 2
	}
	from := int64(2)
	for i := 0; i < len(r.changes); {
		begun := r.changes[i].at
		var responses []object
		for i < len(r.changes) && r.changes[i].at < begun+1000*millisecond {
			var events []object
			at := r.changes[i].at + millisecond + r.rng.Int64N(50*millisecond)
			for ; i < len(r.changes) && r.changes[i].at < at; i++ {
				if i != missed {
					events = append(events, r.changes[i].event)
				}
			}
			if events != nil {
				responses = append(responses, object{"Events": events, "Time": at})
			}
		}
		last := r.changes[i-1]
		responses = append(responses, object{"IsProgressNotify": true, "Revision": last.revision,
			"Time": last.at + 60*millisecond})
		line, err := json.Marshal(struct{ Request, Responses any }{object{"Key": prefix, "Revision": from,
			"WithPrefix": true, "WithProgressNotify": true, "WithPrevKV": true}, responses})
		if err != nil {
			return nil, err
		}
		log, from = append(append(log, line...), '\n'), last.revision+1
	}
	return log, nil
}

// begin chooses the next operation of a client. The first half of the clients list, the others
// change pods.
func (r *kubeRun) begin(client int, now int64) {
	latency := millisecond + r.rng.Int64N(5*millisecond)
	o := &kubeOp{client: client, call: now, ret: now + latency, output: object{}}
	o.write = client >= r.Clients/2 && len(r.ops) > 0
	if o.write {
		r.chooseChange(o)
	} else {
		request := object{"Start": prefix, "End": "/registry/pods0", "Limit": pageSize}
		if o.listing = r.listings[client]; o.listing != nil {
			request["Start"], request["Revision"] = o.listing.pods[0].Key, o.listing.revision
		}
		o.input = object{"Type": "range", "Range": request}
	}
	effectTime := now + r.rng.Int64N(latency)
	if now/(1000*millisecond)%5 == 4 {
		o.output["Error"] = "context deadline exceeded"
		o.ret = now + 200*millisecond
		o.dropped = !o.write || r.rng.IntN(2) == 0
	}
	r.ops = append(r.ops, o)
	at := int32(len(r.ops) - 1)
	heap.Push(&r.events, event{effectTime, effectEvent, at})
	heap.Push(&r.events, event{o.ret, returnEvent, at})
}

// chooseChange chooses a change of a pod as it was last seen: mostly updates, with a few creations
// and deletions.
func (r *kubeRun) chooseChange(o *kubeOp) {
	names := slices.Sorted(maps.Keys(r.seen))
	choice := r.rng.IntN(20)
	o.value = strconv.Itoa(len(r.ops))
	var onFailure []object
	if len(names) < podCount/2 || choice == 0 {
		r.created++
		o.key = fmt.Sprintf("%sdefault/%d", prefix, r.created)
	} else {
		o.key = names[r.rng.IntN(len(names))]
		o.expected = r.seen[o.key].ModRevision
		onFailure = []object{{"Type": "range-operation", "Range": object{"Start": o.key}}}
	}
	onSuccess := object{"Type": "put-operation",
		"Put": object{"Key": o.key, "Value": object{"Value": o.value}}}
	if o.expected > 0 && (choice == 1 || len(names) > podCount*3/2) {
		o.value = ""
		onSuccess = object{"Type": "delete-operation", "Delete": object{"Key": o.key}}
	}
	o.input = object{"Type": "txn", "Txn": object{
		"Conditions":          []object{{"Key": o.key, "ExpectedRevision": o.expected}},
		"OperationsOnSuccess": []object{onSuccess}, "OperationsOnFailure": onFailure,
	}}
}

// apply applies an operation.
func (r *kubeRun) apply(o *kubeOp, now int64) {
	if o.dropped {
		return
	}
	unanswered := o.output["Error"] != nil
	respond := func(kind string, body object) {
		if !unanswered {
			o.output[kind], o.output["Revision"] = body, r.revision
		}
	}
	if !o.write {
		from := r.pods
		if r.Stale && !r.staleInjected && !unanswered && o.listing == nil && len(r.ops) > r.Ops*9/10 {
			from, r.staleInjected = r.snapshots[0], true
		}
		l := o.listing
		if l == nil {
			l = &listing{slices.SortedFunc(maps.Values(from), byName), r.revision}
		}
		respond("Range", firstPage(l.pods))
		r.listings[o.client] = nil
		if len(l.pods) > pageSize && !unanswered {
			r.listings[o.client] = &listing{l.pods[pageSize:], l.revision}
		}
		return
	}
	r.persisted = append(r.persisted, o.input)
	old := r.pods[o.key]
	if old.ModRevision != o.expected {
		var results []object
		if o.expected > 0 {
			found := []pod{}
			if old.Key != "" {
				found = append(found, old)
			}
			results = append(results, firstPage(found))
		}
		respond("Txn", object{"Failure": true, "Results": append([]object{}, results...)})
		return
	}
	r.revision++
	if o.call > r.snapshotTime+30*millisecond {
		r.snapshots, r.snapshotTime = [2]map[string]pod{r.snapshots[1], maps.Clone(r.pods)}, o.call
	}
	result := object{}
	event := object{"Type": "put-operation", "Key": o.key, "Revision": r.revision}
	if old.Key == "" {
		event["IsCreate"] = true
	} else {
		event["PrevValue"] = object{"Value": old.Value, "ModRevision": old.ModRevision,
			"Version": old.Version}
	}
	if o.value == "" {
		delete(r.pods, o.key)
		result["Deleted"], event["Type"] = 1, "delete-operation"
	} else {
		r.pods[o.key] = pod{o.key, object{"Value": o.value}, r.revision, old.Version + 1}
		event["Value"] = r.pods[o.key].Value
	}
	r.changes = append(r.changes, podChange{now, r.revision, event})
	respond("Txn", object{"Results": []object{result}})
}

func byName(a, b pod) int {
	if a.Key < b.Key {
		return -1
	}
	return 1
}

func firstPage(all []pod) object {
	return object{"KVs": append([]pod{}, all[:min(pageSize, len(all))]...), "Count": len(all)}
}
