// Command ryuk removes the containers of a test session, with the protocol of testcontainers' Ryuk:
// clients connect and send sets of labels, one on each line; when all clients have disconnected for
// a while, it removes all containers with these labels. With it a run beside Ryuk can be tested
// without a registry.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"
	"sync"
	"time"
)

func main() {
	timeout, err := time.ParseDuration(os.Getenv("RYUK_RECONNECTION_TIMEOUT"))
	if err != nil {
		timeout = 10 * time.Second
	}
	l, err := net.Listen("tcp", ":8080")
	if err != nil {
		log.Fatal(err)
	}
	log.Print("Started") // testcontainers waits for this word
	var mu sync.Mutex
	filters := map[string]bool{}
	came, went := make(chan bool), make(chan bool)
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				log.Fatal(err)
			}
			came <- true
			go func() {
				defer func() { conn.Close(); went <- true }()
				for in := bufio.NewScanner(conn); in.Scan(); {
					mu.Lock()
					filters[in.Text()] = true
					mu.Unlock()
					fmt.Fprintln(conn, "ACK")
				}
			}()
		}
	}()
	for here, begun := 0, false; ; {
		var late <-chan time.Time
		if here == 0 && begun {
			late = time.After(timeout)
		}
		select {
		case <-came:
			here, begun = here+1, true
		case <-went:
			here--
		case <-late:
			mu.Lock()
			for f := range filters {
				if err := reap(f); err != nil {
					log.Fatal(err)
				}
			}
			return
		}
	}
}

// reap removes the containers that have all labels of a query: label=a%3Db&label=c.
func reap(query string) error {
	wanted, err := url.ParseQuery(query)
	if err != nil {
		return err
	}
	engine := http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", "/var/run/docker.sock")
		}}}
	text, err := json.Marshal(wanted)
	if err != nil {
		return err
	}
	resp, err := engine.Get("http://engine/containers/json?all=1&filters=" +
		url.QueryEscape(string(text)))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	var found []struct{ ID string }
	if err := json.NewDecoder(resp.Body).Decode(&found); err != nil {
		return err
	}
	for _, c := range found {
		req, err := http.NewRequest(http.MethodDelete, "http://engine/containers/"+c.ID+"?force=1", nil)
		if err != nil {
			return err
		}
		gone, err := engine.Do(req)
		if err != nil {
			return err
		}
		gone.Body.Close()
		log.Printf("removed %s: %s", c.ID, gone.Status)
	}
	return nil
}
