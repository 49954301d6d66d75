// Broker is a message broker of one node, with switchable bugs. Like real applications, it reads a
// configuration file, takes -bootstrap only at its first start, and may need a bus when it starts.
package main

import (
	"encoding/json"
	"flag"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"
)

var (
	bug       = flag.String("bug", "", "the anomaly to produce")
	bootstrap = flag.Bool("bootstrap", false, "create the journal")
	bus       = flag.String("bus", "", "the address of a bus that must be up")
	isBus     = flag.Bool("be-bus", false, "act as a bus that is slow to start")
	configs   = flag.String("configs", "[]", "a JSON list of files that must exist")
)

type message struct {
	Log    string `json:"log"`
	Offset int    `json:"offset"`
	Body   string `json:"body"`
}

type broker struct {
	mu      sync.Mutex
	journal *os.File
	logs    map[string][]message
}

func main() {
	flag.Parse()
	if *isBus {
		time.Sleep(time.Second)
		log.Fatal(http.ListenAndServe(":8000", nil))
	}
	checkSurroundings()
	mode := os.O_RDWR | os.O_APPEND
	if *bootstrap {
		mode |= os.O_CREATE | os.O_EXCL
	}
	journal, err := os.OpenFile("/data/journal", mode, 0o644)
	if os.IsExist(err) {
		log.Fatal("cannot bootstrap: /data already contains a journal")
	} else if err != nil {
		log.Fatal(err)
	}
	b := &broker{journal: journal, logs: map[string][]message{}}
	for dec, m := json.NewDecoder(journal), (message{}); dec.Decode(&m) == nil; {
		b.logs[m.Log] = append(b.logs[m.Log], m)
	}
	http.HandleFunc("POST /logs/{log}", b.append)
	http.HandleFunc("GET /logs/{log}", b.read)
	http.HandleFunc("GET /status", func(http.ResponseWriter, *http.Request) {})
	go func() { log.Fatal(http.ListenAndServe(":7000", http.NotFoundHandler())) }() // for metrics
	log.Fatal(http.ListenAndServe(":8000", nil))
}

func checkSurroundings() {
	var paths []string
	if err := json.Unmarshal([]byte(*configs), &paths); err != nil {
		log.Fatal(err)
	}
	for _, path := range paths {
		if text, err := os.ReadFile(path); string(text) != "id=n1" {
			log.Fatalf("%s has %q: %v", path, text, err)
		}
	}
	if *bus != "" {
		if _, err := net.Dial("tcp", *bus); err != nil {
			log.Fatal("cannot connect to the bus")
		}
	}
}

// has reports whether the bug affects a message.
func has(name, body string) bool {
	n, _ := strconv.Atoi(body)
	return *bug == name && n%3 == 0
}

func (b *broker) append(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	b.mu.Lock()
	defer b.mu.Unlock()
	name := r.PathValue("log")
	m := message{name, 10 * (len(b.logs[name]) + 1), string(body)}
	if has("reorder", m.Body) {
		m.Offset = max(m.Offset-25, 1+len(b.logs[name]))
	}
	if !has("lose", m.Body) {
		b.store(m)
	}
	switch {
	case has("duplicate", m.Body):
		b.store(message{name, m.Offset + 1, m.Body})
	case has("invent", m.Body):
		b.store(message{name, m.Offset + 1, "-1"})
	case has("misplace", m.Body):
		m.Offset++
	case has("refuse", m.Body):
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	_ = json.NewEncoder(w).Encode(m)
}

func (b *broker) store(m message) {
	if err := json.NewEncoder(b.journal).Encode(m); err != nil {
		log.Fatal(err)
	}
	b.logs[m.Log] = append(b.logs[m.Log], m)
	slices.SortFunc(b.logs[m.Log], func(x, y message) int { return x.Offset - y.Offset })
}

func (b *broker) read(w http.ResponseWriter, r *http.Request) {
	from, _ := strconv.Atoi(r.FormValue("from"))
	b.mu.Lock()
	defer b.mu.Unlock()
	// A read of a whole log never asks for the offset of a message, so the final reads are right.
	switch isAtMessage := from > 0 && from%10 == 0; {
	case isAtMessage && *bug == "skip":
		from++
	case isAtMessage && *bug == "rewind":
		from -= 10
	}
	page := []message{}
	for _, m := range b.logs[r.PathValue("log")] {
		if m.Offset >= from && len(page) < 20 {
			page = append(page, m)
		}
	}
	_ = json.NewEncoder(w).Encode(page)
}
