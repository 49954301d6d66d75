package docker

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/docker/docker/pkg/stdcopy"
)

// frame returns a frame of the engine's log stream.
func frame(stream stdcopy.StdType, text string) []byte {
	head := [8]byte{byte(stream)}
	binary.BigEndian.PutUint32(head[4:], uint32(len(text)))
	return append(head[:], text...)
}

// TestFollowerTwice reads overlapping streams. Every line must be copied once, including lines with
// the same stamp, lines of the two streams out of order, and one that the engine has split.
func TestFollowerTwice(t *testing.T) {
	const a, b, c = "2026-01-02T03:04:05.000000001Z ", "2026-01-02T03:04:05.000000002Z ",
		"2026-01-02T03:04:05.000000003Z "
	all := [][]byte{
		frame(stdcopy.Stdout, a+"one\n"), frame(stdcopy.Stdout, a+"two\n"),
		frame(stdcopy.Stdout, c+"three\n"),
		frame(stdcopy.Stderr, b+"oops\n"),
		frame(stdcopy.Stdout, c+"cut "), frame(stdcopy.Stderr, c+"and "),
		frame(stdcopy.Stdout, c+"in two\n"), frame(stdcopy.Stderr, c+"again\n"),
		frame(stdcopy.Stdout, c+"no end"),
	}
	upTo := 0
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write(bytes.Join(all[:upTo], nil))
	}))
	defer srv.Close()
	t.Setenv("DOCKER_HOST", "tcp://"+srv.Listener.Addr().String())
	e := unconnected(t)
	var got strings.Builder
	f := newFollower(e, "container", &got)
	defer f.stop()
	for upTo = range len(all) + 1 {
		must(t, f.copy(t.Context(), false))
	}
	upTo = len(all)
	must(t, f.copy(t.Context(), true)) // the process ended
	want := "one\ntwo\nthree\noops\ncut in two\nand again\nno end\n"
	if got.String() != want {
		t.Errorf("got\n%swant\n%s", got.String(), want)
	}
}

// TestFollowerOfARotatedLog reads a stream that repeats lines, as an engine's does when it rotates
// the log: the last line, lines before it, and one that it has split.
func TestFollowerOfARotatedLog(t *testing.T) {
	const a, b, c = "2026-01-02T03:04:05.000000001Z ", "2026-01-02T03:04:05.000000002Z ",
		"2026-01-02T03:04:05.000000003Z "
	one, two := frame(stdcopy.Stdout, a+"one\n"), frame(stdcopy.Stdout, b+"two\n")
	half := frame(stdcopy.Stdout, c+"xx")
	end := frame(stdcopy.Stdout, c+"\n")
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write(bytes.Join([][]byte{one, one, two, two, one, two, half, half, end, half, half,
			end, two, half, half, end}, nil))
	}))
	defer srv.Close()
	var got strings.Builder
	f := newFollower(engineAt(t, "tcp://"+srv.Listener.Addr().String()), "container", &got)
	defer f.stop()
	must(t, f.copy(t.Context(), true))
	if want := "one\ntwo\nxxxx\n"; got.String() != want {
		t.Errorf("got\n%swant\n%s", got.String(), want)
	}
}

// TestFollowerOfWholeSeconds reads overlapping streams with Podman's stamps, which have whole
// seconds. A second begins in the middle of a long line, with a chunk that looks like others.
func TestFollowerOfWholeSeconds(t *testing.T) {
	const a, b = "2026-01-02T03:04:05Z ", "2026-01-02T03:04:06Z "
	all := [][]byte{frame(stdcopy.Stdout, a+"one ")}
	for _, text := range []string{"  ", "  ", "end\n", "two ", "  ", "  ", "end\n", "same\n",
		"same\n"} {
		all = append(all, frame(stdcopy.Stdout, b+text))
	}
	upTo := 0
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write(bytes.Join(all[:upTo], nil))
	}))
	defer srv.Close()
	var got strings.Builder
	f := newFollower(engineAt(t, "tcp://"+srv.Listener.Addr().String()), "container", &got)
	defer f.stop()
	for upTo = range len(all) + 1 {
		must(t, f.copy(t.Context(), false))
	}
	if want := "one     end\ntwo     end\nsame\nsame\n"; got.String() != want {
		t.Errorf("got\n%swant\n%s", got.String(), want)
	}
}

func TestBadFrames(t *testing.T) {
	for _, c := range []struct {
		name string
		in   []byte
		why  string
	}{
		{"cut in the head", []byte{1, 0}, "unexpected EOF"},
		{"cut in the payload", frame(stdcopy.Stdout, "abc")[:9], "truncated frame"},
		{"an error of the engine's own", frame(stdcopy.Systemerr, "disk full"), "disk full"},
		{"an oversized frame", []byte{1, 0, 0, 0, 255, 255, 255, 255}, "4294967295 bytes"},
	} {
		_, _, err := readFrame(bytes.NewReader(c.in))
		if err == nil || !strings.Contains(err.Error(), c.why) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.why)
		}
	}
	if _, _, err := readFrame(strings.NewReader("")); !errors.Is(err, io.EOF) {
		t.Errorf("the end: got %v, want %v", err, io.EOF)
	}
}
