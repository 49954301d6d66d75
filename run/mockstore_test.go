package run

import (
	"bufio"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// mockStore is a store of three nodes that speaks HTTP, gRPC or RESP in memory. Its reads are as
// stale as its features allow.
type mockStore struct {
	features
	loses bool // every third change is acknowledged and dropped

	mu        sync.Mutex  // guards the fields below
	states    []mockState // after each change
	applied   map[int]int // by node, the index of its state
	changes   int
	sessions  int
	responses map[string]mockResponse // by the identity of the request
}

type mockResponse struct {
	value string
	hit   int
}

type mockState struct {
	since time.Time
	data  map[string]string
}

const (
	mockLeader, mockLeaderID = 2, "n2"
	mockLag                  = 300 * time.Millisecond // of followers
	mockProto                = `syntax = "proto3"; package mock;
		message Message { string value = 1; int64 hit = 2; }
		service Store { rpc Do(Message) returns (Message); }`
)

func newMockStore(f features, loses bool) *mockStore {
	return &mockStore{features: f, loses: loses, applied: map[int]int{},
		responses: map[string]mockResponse{}, states: []mockState{{data: map[string]string{}}}}
}

// do executes a command, whose words are separated by commas. hit is 0 for a negative response, and
// otherwise 1. A change that ends with "@" and an identity is carried out only once.
func (s *mockStore) do(node int, command string) (value string, hit int, refused bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	command, identity, _ := strings.Cut(command, "@")
	args, strong := strings.Split(command, ","), s.reads == "linearizable"
	if command == "status" {
		return mockLeaderID, 1, false
	}
	for i, state := range s.states {
		if strong || node == mockLeader || time.Since(state.since) >= mockLag {
			s.applied[node] = max(s.applied[node], i)
		}
	}
	data := s.states[s.applied[node]].data
	reads := slices.Contains([]string{"get", "equals", "range"}, args[0]) ||
		args[0] == "dequeue" && data[args[1]] == ""
	if node != mockLeader && (s.serves == "leader" || s.redirects == "followed") &&
		(strong || !reads) {
		return "", 0, true
	}
	if command == "open_session" {
		s.sessions++
		return strconv.Itoa(s.sessions), 1, false
	}
	if first, repeated := s.responses[identity]; repeated {
		return first.value, first.hit, false
	}
	if !reads {
		data = maps.Clone(s.states[len(s.states)-1].data)
	}
	value, ok := executeCommand(data, args)
	if ok {
		hit = 1
	}
	if identity != "" && !reads {
		s.responses[identity] = mockResponse{value, hit}
	}
	if ok && !reads {
		if s.changes++; !s.loses || s.changes%3 != 0 {
			s.states = append(s.states, mockState{time.Now(), data})
		}
	}
	if !reads && s.reads == "sequential" { // the node has forwarded the change, and waits for it
		s.applied[node] = len(s.states) - 1
	}
	return value, hit, false
}

func executeCommand(data map[string]string, args []string) (value string, ok bool) {
	key := args[1]
	value, ok = data[key]
	switch args[0] {
	case "equals":
		ok = value == args[2]
	case "put":
		data[key], ok = args[2], true
	case "append":
		data[key], ok = value+args[2], true
	case "delete":
		delete(data, key)
	case "cas":
		if ok = value == args[2]; ok {
			data[key] = args[3]
		}
	case "increment":
		n, _ := strconv.Atoi(value)
		data[key] = strconv.Itoa(n + 1)
		return data[key], true
	case "dequeue":
		if ok = value != ""; ok {
			value, data[key], _ = strings.Cut(value, " ")
		}
	case "txn":
		return executeTxn(data, args[1])
	case "range":
		var items [][2]string
		for _, k := range slices.Sorted(maps.Keys(data)) {
			if strings.HasPrefix(k, key) {
				items = append(items, [2]string{k, data[k]})
			}
		}
		list, _ := json.Marshal(items)
		return string(list), items != nil
	}
	return value, ok
}

// executeTxn carries out a transaction in Base64 of JSON, and returns the results of its steps.
func executeTxn(data map[string]string, encoded string) (results string, succeeded bool) {
	var txn struct {
		If, Then, Else []struct{ Is, Op, Key, Value string }
	}
	text := base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded))
	if err := json.NewDecoder(text).Decode(&txn); err != nil {
		panic(err)
	}
	steps, succeeded := txn.Then, true
	for _, c := range txn.If {
		value, found := data[c.Key]
		if found == (c.Is == "absent") || c.Is == "value" && value != c.Value {
			steps, succeeded = txn.Else, false
		}
	}
	items := [][2]any{}
	for _, step := range steps {
		value, found := executeCommand(data, []string{step.Op, step.Key, step.Value})
		items = append(items, [2]any{found, value})
	}
	list, _ := json.Marshal(items)
	return string(list), succeeded
}

// listen serves clients until the test ends, and returns the function that connects to a node.
func (s *mockStore) listen(t *testing.T) func(netip.AddrPort) net.Conn {
	server := &http.Server{Handler: s, Protocols: new(http.Protocols)}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	listener := make(pipeListener)
	var running sync.WaitGroup
	running.Go(func() { _ = server.Serve(listener) })
	t.Cleanup(func() {
		server.Close()
		running.Wait()
	})
	return func(to netip.AddrPort) net.Conn {
		client, conn := net.Pipe()
		if s.protocol == "resp" {
			running.Go(func() { s.serveRESP(nodeNumber(to), conn) })
		} else {
			listener <- conn
		}
		return client
	}
}

func nodeNumber(at netip.AddrPort) int { return int(at.Addr().As4()[3]) }

func (s *mockStore) serveRESP(node int, conn net.Conn) {
	defer conn.Close()
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		if strings.IndexAny(lines.Text(), "*$") == 0 {
			continue // a command is an array of one string
		}
		if value, hit, refused := s.do(node, lines.Text()); refused {
			fmt.Fprintf(conn, "-%s\r\n", mockLeaderID)
		} else {
			fmt.Fprintf(conn, "*2\r\n:%d\r\n+%s\r\n", hit, value)
		}
	}
}

func (s *mockStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	node := nodeNumber(netip.MustParseAddrPort(r.Host))
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	if s.protocol == "grpc" {
		s.serveGRPC(node, w, body)
	} else if value, hit, refused := s.do(node, string(body)); refused {
		http.Error(w, mockLeaderID, http.StatusTemporaryRedirect)
	} else {
		fmt.Fprintf(w, `{"hit":%d,"value":%q}`, hit, value)
	}
}

func (s *mockStore) serveGRPC(node int, w http.ResponseWriter, body []byte) {
	const prefixSize, valueTag, hitTag = 5, 1<<3 | 2, 2 << 3
	command, _ := protowire.ConsumeString(body[prefixSize+1:])
	value, hit, refused := s.do(node, command)
	if refused {
		w.Header().Set("Grpc-Status", "9")
		w.Header().Set("Grpc-Message", mockLeaderID)
		return
	}
	message := protowire.AppendString([]byte{hitTag, byte(hit), valueTag}, value)
	w.Header().Set(http.TrailerPrefix+"Grpc-Status", "0")
	_, _ = w.Write(append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...))
}

// pipeListener accepts the connections that are sent to it.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if conn, open := <-l; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l pipeListener) Close() error {
	close(l)
	return nil
}

func (pipeListener) Addr() net.Addr { return &net.TCPAddr{} }
