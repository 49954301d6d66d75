// Command store is a key-value store of one node, with bugs that are selected when it is linked.
// Every bug shows in every run that restarts the node, so that tests do not depend on luck.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"maps"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// build has the names of the bugs, joined by "+". With any other value, the store is correct.
var build string

func has(bug string) bool { return slices.Contains(strings.Split(build, "+"), bug) }

const (
	// latency keeps the speed of all builds equal on a busy machine.
	latency = 20 * time.Millisecond
	// outage is how long the build "outage" refuses writes after a restart.
	outage = 5 * time.Second
)

var (
	// root is set if the test deploys the store. The store then inherits its listener.
	root = os.Getenv("STORE_ROOT")

	metaPath, logPath = root + "/data/meta", root + "/data/log"
	// auditPath is on a second volume, which only the Compose file has.
	auditPath = root + "/audit/started"
)

type store struct {
	started   time.Time
	restarted bool

	mu     sync.Mutex
	log    *os.File
	values map[string][]string // every value that a key has had
	writes map[string]int      // the write requests for each key since the start
	stale  map[string]bool     // the keys that had a stale read
}

func main() {
	if has("does-not-start") {
		log.Fatal("the settings are invalid")
	}
	if has("reads-proc") {
		_, _ = os.ReadFile("/proc/self/status")
	}
	s, err := open()
	if err != nil {
		log.Fatal(err)
	}
	if has("alarm") && s.restarted {
		log.Print("http: panic serving 127.0.0.1:1: the cache is nil")
	}
	http.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "leader")
	})
	http.HandleFunc("GET /kv/{key...}", s.get)
	http.HandleFunc("PUT /kv/{key...}", s.put)
	http.HandleFunc("GET /list", s.list)
	if root == "" {
		log.Fatal(http.ListenAndServe(":8080", nil))
	}
	listener, err := net.FileListener(os.NewFile(3, "listener"))
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.Serve(listener, nil))
}

func open() (*store, error) {
	if err := errors.Join(checkFormat(), audit()); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(logPath)
	s := &store{started: time.Now(), restarted: err == nil, values: map[string][]string{},
		writes: map[string]int{}, stale: map[string]bool{}}
	if has("lost-write") && s.restarted {
		time.Sleep(1100 * time.Millisecond) // the loss of a more recent write looks like a stale read
		text = text[slices.Index(text, '\n')+1:]
	}
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		s.values[key] = append(s.values[key], value)
	}
	s.log, err = os.OpenFile(logPath, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	return s, err
}

// checkFormat records the format of a new data directory, and checks that of an old directory.
func checkFormat() error {
	format := "first"
	if has("upgrade") {
		format = "second"
	}
	found, err := os.ReadFile(metaPath)
	switch {
	case err != nil && has("crash-state"): // a crash may leave the file empty
		return os.WriteFile(metaPath, []byte(format), 0o644)
	case err != nil:
		return errors.Join(os.WriteFile(metaPath+".new", []byte(format), 0o644),
			os.Rename(metaPath+".new", metaPath))
	case len(found) == 0:
		return errors.New("the meta file is empty")
	case string(found) != format:
		return errors.New("the data has another format")
	}
	return nil
}

// audit marks the second volume, if there is one. It fails if the mark outlived the data.
func audit() error {
	_, noLog := os.Stat(logPath)
	if _, err := os.Stat(auditPath); err == nil && noLog != nil {
		return errors.New("the volumes do not belong together")
	}
	if err := os.WriteFile(auditPath, nil, 0o644); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (s *store) get(w http.ResponseWriter, r *http.Request) {
	time.Sleep(latency)
	s.mu.Lock()
	defer s.mu.Unlock()
	key := r.PathValue("key")
	values := s.values[key]
	isEven := key[len(key)-1]%2 == 0 // only the first violation of each key is reported
	switch {
	case len(values) == 0:
		w.WriteHeader(http.StatusNotFound)
	case has("odd-phantom") && !isEven && s.restarted:
		fmt.Fprint(w, 987654321)
	case (has("stale-read") || has("even-stale-read") && isEven) && len(values) > 4 && !s.stale[key]:
		s.stale[key] = true
		fmt.Fprint(w, values[0])
	default:
		fmt.Fprint(w, values[len(values)-1])
	}
}

func (s *store) list(w http.ResponseWriter, r *http.Request) {
	time.Sleep(latency)
	s.mu.Lock()
	defer s.mu.Unlock()
	items := []map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(s.values)) {
		if values := s.values[key]; strings.HasPrefix(key, r.FormValue("prefix")) {
			items = append(items, map[string]string{"key": key, "value": values[len(values)-1]})
		}
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"items": items}) // the client may be gone
}

func (s *store) put(w http.ResponseWriter, r *http.Request) {
	time.Sleep(latency)
	s.mu.Lock()
	defer s.mu.Unlock()
	key, value := r.PathValue("key"), r.FormValue("value")
	s.writes[key]++
	switch {
	case !s.restarted:
	case has("needs-proc"): // no bug
		if _, err := os.ReadFile("/proc/vmstat"); err != nil {
			log.Fatal(err)
		}
	case has("crash"):
		log.Fatal("the index is missing")
	case has("outage") && time.Since(s.started) < outage,
		has("degradation") && s.writes[key]%5 != 0:
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	_, err := fmt.Fprintln(s.log, key, value)
	if err = errors.Join(err, s.log.Sync()); err != nil {
		log.Fatal(err)
	}
	s.values[key] = append(s.values[key], value)
}
