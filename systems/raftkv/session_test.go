package raftkv

import (
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestASessionIsClosedTwiceAndReplaced(t *testing.T) {
	conn, asked := script(t, map[string]string{
		"/v1/session/open": `{"session":7}`, "/v1/session/close": `{"ok":true}`,
	})
	for range sessionRequests + 1 {
		if _, err := conn.Once(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	opened, closed := "/v1/session/open {}", `/v1/session/close {"session":7}`
	if diff := cmp.Diff([]string{opened, closed, closed, opened}, *asked); diff != "" {
		t.Error(diff)
	}
}

func TestEachViewKeepsItsOwnIdentity(t *testing.T) {
	conn, asked := script(t, map[string]string{
		"/v1/session/open": `{"session":7}`, "/v1/increment": `{"version":5,"value":"12"}`,
	})
	for range 2 {
		view, err := conn.Once(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			n, err := view.(sut.Incrementer).Increment(t.Context(), "c", 1)
			if n != 12 || err != nil {
				t.Errorf("got %d, %v", n, err)
			}
		}
	}
	first := `/v1/increment {"ack":1,"delta":1,"key":"c","seq":1,"session":7}`
	second := `/v1/increment {"ack":2,"delta":1,"key":"c","seq":2,"session":7}`
	want := []string{"/v1/session/open {}", first, first, second, second}
	if diff := cmp.Diff(want, *asked); diff != "" {
		t.Error(diff)
	}
}

func TestALastingRequestIsSentAgainByAnotherConnection(t *testing.T) {
	answers := map[string]string{"/v1/session/open": `{"session":8}`, "/v1/increment": `{"value":"1"}`}
	conn, asked := script(t, answers)
	other, askedOther := script(t, answers)
	var request string
	for range cachedResponses + 1 {
		view, name, err := conn.Lasting(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := view.(sut.Incrementer).Increment(t.Context(), "c", 1); err != nil {
			t.Fatal(err)
		}
		if request == "" {
			request = name
		}
	}
	if (*asked)[cachedResponses+1] != (*asked)[0] {
		t.Errorf("got %s after %d requests, want a new session", (*asked)[cachedResponses+1],
			cachedResponses)
	}
	view, err := other.Repeat(request)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := view.(sut.Incrementer).Increment(t.Context(), "c", 1); err != nil {
		t.Fatal(err)
	}
	want := []string{`/v1/increment {"ack":0,"delta":1,"key":"c","seq":1,"session":8}`}
	if diff := cmp.Diff(want, *askedOther); diff != "" || (*asked)[1] != want[0] {
		t.Errorf("got %s first, and then %s", (*asked)[1], diff)
	}
}

// TestSomeSessionRequestsAreConcurrent uses a node that answers the first request only when it has
// received the second.
func TestSomeSessionRequestsAreConcurrent(t *testing.T) {
	along := make(chan string, 1)
	conn := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/v1/delete":
			body, err := io.ReadAll(r.Body)
			if err != nil {
				t.Error(err)
			}
			along <- string(body)
		case "/v1/increment":
			answering(200, `{"value":"12"}`)(w, r)
		default:
			answering(200, `{"session":7}`)(w, r)
		}
	})
	for range companionEvery {
		view, err := conn.Once(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := view.(sut.Incrementer).Increment(t.Context(), "c", 1); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case got := <-along:
		if want := `{"ack":3,"key":"nothing","seq":4,"session":7}`; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	case <-time.After(time.Minute):
		t.Error("no request went along")
	}
}

func TestHalfOfTheLastingSessionsAreClosedSoon(t *testing.T) {
	for session, want := range map[string]int{"7": 4, "8": 1} { // open, close twice, open
		conn, asked := script(t, map[string]string{
			"/v1/session/open": `{"session":` + session + `}`, "/v1/session/close": `{"ok":true}`,
		})
		for range shortSessionRequests + 1 {
			if _, _, err := conn.Lasting(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if len(*asked) != want {
			t.Errorf("session %s: sent %q, want %d requests", session, *asked, want)
		}
	}
}
