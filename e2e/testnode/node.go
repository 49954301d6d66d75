package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	pingInterval   = 5 * time.Millisecond
	statusInterval = 20 * time.Millisecond
)

// statusLine is a line of a node's output: what the node has observed since its start. The suite
// parses it as clustertest.Look.
type statusLine struct {
	ID    string            `json:"id"`
	Boot  int               `json:"boot"`  // how often the node has started on this disk
	Build string            `json:"build"` // name of the program
	Line  int               `json:"line"`  // from 1 at each start
	Wall  int64             `json:"wall"`  // its wall clock, ns since 1970
	Mono  int64             `json:"mono"`  // its monotonic clock, ns since it started
	CPU   int64             `json:"cpu"`   // CPU time in ns
	Recv  map[string]uint64 `json:"recv"`  // pings that arrived, by sender
	Acked map[string]uint64 `json:"acked"` // pings that were echoed back, by receiver
	Dials map[string]uint64 `json:"dials"` // connections opened, by receiver
	RTT   map[string]int64  `json:"rtt"`   // last round-trip time in µs, by receiver
}

type node struct {
	id, dataDir string

	mu     sync.Mutex // guards status
	status statusLine
}

func runNode(ctx context.Context, args []string) error {
	fs := flag.NewFlagSet("node", flag.ContinueOnError)
	id := fs.String("id", "", "name of the node")
	listen := fs.String("listen", "", "address to listen on")
	data := fs.String("data", "", "directory for data")
	die := fs.String("die", "", "print this text and exit")
	spin := fs.Bool("spin", false, "use all processor time")
	launch := fs.Bool("launch", false, "run the node in a child process, and exit with 0 when it ends")
	leave := fs.Bool("leave", false, "start a process that outlives the node")
	idle := fs.Bool("idle", false, "do nothing")
	peers := map[string]string{}
	fs.Func("peer", "name=address of a peer", func(s string) error {
		name, addr, ok := strings.Cut(s, "=")
		if !ok {
			return errors.New("want name=address")
		}
		peers[name] = addr
		return nil
	})
	if err := fs.Parse(args); err != nil {
		return err
	}
	if *die != "" {
		return errors.New(*die)
	}
	if *launch {
		child := exec.CommandContext(ctx, "/proc/self/exe", append([]string{"node"},
			slices.DeleteFunc(args, func(a string) bool { return a == "-launch" })...)...)
		child.Stdout, child.Stderr = os.Stdout, os.Stderr
		_ = child.Run() // the exit code does not matter
		return nil
	}
	if *idle {
		<-ctx.Done()
		return nil
	}
	if *leave {
		if err := exec.Command("/proc/self/exe", "node", "-idle").Start(); err != nil {
			return err
		}
	}
	boot, err := countBoot(*data)
	if err != nil {
		return err
	}
	n := &node{id: *id, dataDir: *data, status: statusLine{ID: *id, Boot: boot,
		Build: filepath.Base(os.Args[0]), Recv: map[string]uint64{},
		Acked: map[string]uint64{}, Dials: map[string]uint64{}, RTT: map[string]int64{}}}
	if *spin {
		go func() {
			for {
				runtime.Gosched()
			}
		}()
	}
	lis, err := net.Listen("tcp", *listen)
	if err != nil {
		return err
	}
	defer lis.Close()
	go n.accept(lis)
	for name, addr := range peers {
		go n.ping(ctx, name, addr)
	}
	return n.printStatus(ctx)
}

// countBoot counts the starts in a synced file, so that a lost disk can be detected.
func countBoot(dir string) (int, error) {
	path := filepath.Join(dir, "boots")
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return 0, err
	}
	boots := 0
	if len(old) > 0 {
		if boots, err = strconv.Atoi(string(old)); err != nil {
			return 0, err
		}
	}
	f, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	if _, err := fmt.Fprint(f, boots+1); err != nil {
		return 0, err
	}
	return boots + 1, f.Sync()
}

// printStatus writes a line every statusInterval until ctx ends.
func (n *node) printStatus(ctx context.Context) error {
	begin := time.Now()
	enc := json.NewEncoder(os.Stdout)
	t := time.NewTicker(statusInterval)
	defer t.Stop()
	for {
		n.mu.Lock()
		n.status.Line++
		n.status.Wall, n.status.Mono = time.Now().UnixNano(), int64(time.Since(begin))
		n.status.CPU = cpuTime()
		err := enc.Encode(n.status)
		n.mu.Unlock()
		if err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-t.C:
		}
	}
}

// ping keeps a connection to a peer open and sends pings over it.
func (n *node) ping(ctx context.Context, name, addr string) {
	for ctx.Err() == nil {
		conn, err := net.DialTimeout("tcp", addr, time.Second)
		if err == nil {
			n.count(n.status.Dials, name)
			n.sendPings(ctx, conn, name)
			conn.Close()
		}
		select {
		case <-ctx.Done():
		case <-time.After(pingInterval):
		}
	}
}

// sendPings sends pings until the connection breaks.
func (n *node) sendPings(ctx context.Context, conn net.Conn, name string) {
	if _, err := fmt.Fprintln(conn, n.id); err != nil {
		return
	}
	broken := make(chan struct{})
	go func() {
		defer close(broken)
		in := bufio.NewScanner(conn)
		for in.Scan() {
			sent, err := strconv.ParseInt(in.Text(), 10, 64)
			if err != nil {
				return
			}
			n.mu.Lock()
			n.status.Acked[name]++
			n.status.RTT[name] = time.Since(time.Unix(0, sent)).Microseconds()
			n.mu.Unlock()
		}
	}()
	t := time.NewTicker(pingInterval)
	defer t.Stop()
	for {
		if _, err := fmt.Fprintln(conn, time.Now().UnixNano()); err != nil {
			return
		}
		select {
		case <-broken:
			return
		case <-ctx.Done():
			return
		case <-t.C:
		}
	}
}

func (n *node) accept(lis net.Listener) {
	for {
		conn, err := lis.Accept()
		if err != nil {
			return
		}
		go n.serve(conn)
	}
}

// writeBuffer is the size of the socket buffer for responses, in bytes. It is large, so that the
// node keeps reading pings while a fault blocks its responses.
const writeBuffer = 1 << 20

// serve handles one connection. If the first line is a command from the test suite, serve runs it.
// Otherwise the line is the name of a peer, and serve echoes that peer's pings.
func (n *node) serve(conn net.Conn) {
	defer conn.Close()
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetWriteBuffer(writeBuffer) // the kernel may use a smaller buffer, which is fine
	}
	in := bufio.NewScanner(conn)
	if !in.Scan() {
		return
	}
	peer := in.Text()
	if response := n.runCommand(strings.SplitN(peer, " ", 3)); response != "" {
		_, _ = io.WriteString(conn, response+"\n")
		return
	}
	for in.Scan() {
		n.count(n.status.Recv, peer)
		if _, err := fmt.Fprintln(conn, in.Text()); err != nil {
			return
		}
	}
}

func (n *node) count(m map[string]uint64, name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	m[name]++
}
