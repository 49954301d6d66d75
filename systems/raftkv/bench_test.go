package raftkv

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// BenchmarkRequests measures the path that every system file takes, from its templates to HTTP and
// back. The times include a server that sends a fixed response.
func BenchmarkRequests(b *testing.B) {
	const item = `{"key":"s0/1234","found":true,"value":"1234","version":1234}`
	list := func(n int) string { return "[" + strings.Repeat(item+",", n-1) + item + "]" }
	gets := []sut.Step{{Do: sut.StepGet, Key: "a"}, {Do: sut.StepGet, Key: "b"},
		{Do: sut.StepGet, Key: "c"}}
	send := operations(b.Context())
	for _, c := range []struct {
		name, response string
		send           func(client) error
	}{
		{"get", item, send["get"]},
		{"put", item, send["put"]},
		{"txn", fmt.Sprintf(`{"succeeded":true,"results":%s}`, list(len(gets))), func(c client) error {
			_, err := c.Txn(b.Context(), sut.Txn{Then: gets})
			return err
		}},
		{"range", fmt.Sprintf(`{"items":%s,"more":false}`, list(100)), send["range"]},
	} {
		b.Run(c.name, func(b *testing.B) {
			conn := serve(b, answering(http.StatusOK, c.response))
			for b.Loop() {
				if err := c.send(conn); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	b.Run("status", func(b *testing.B) {
		s, n := systemAt(b, listen(b, answering(http.StatusOK,
			`{"role":"leader","leader":"n1","term":3,"commit":1234,"applied":1234,"digest":"4f1b"}`)))
		for b.Loop() {
			if _, err := s.Status(b.Context(), n); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// BenchmarkCapabilities measures what planning a run does most often with a system.
func BenchmarkCapabilities(b *testing.B) {
	s := sut.System(Default())
	for b.Loop() {
		capability.Of(s)
	}
}
