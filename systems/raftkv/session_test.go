package raftkv

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// The lengths of sessions, and a response to an increment.
const (
	sessionRequests, shortSessionRequests = 20, 2
	incremented                           = `{"version":5,"value":"12"}`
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
		"/v1/session/open": `{"session":7}`, "/v1/increment": incremented,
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
	answers := map[string]string{"/v1/session/open": `{"session":7}`, "/v1/increment": incremented}
	conn, asked := script(t, answers)
	other, askedOther := script(t, answers)
	var request string
	for range shortSessionRequests + 1 {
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
	if (*asked)[len(*asked)-2] != (*asked)[0] {
		t.Errorf("sent %q, want a new session for the last request", *asked)
	}
	view, err := other.Repeat(request)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := view.(sut.Incrementer).Increment(t.Context(), "c", 1); err != nil {
		t.Fatal(err)
	}
	want := []string{`/v1/increment {"ack":0,"delta":1,"key":"c","seq":1,"session":7}`}
	if diff := cmp.Diff(want, *askedOther); diff != "" || (*asked)[1] != want[0] {
		t.Errorf("got %s first, and then %s", (*asked)[1], diff)
	}
}

func TestSomeSessionRequestsAreOutOfOrder(t *testing.T) {
	for session, want := range map[string][]string{"7": {"1", "2"}, "8": {"20", "19"}} {
		conn, asked := script(t, map[string]string{
			"/v1/session/open": `{"session":` + session + `}`, "/v1/increment": incremented,
		})
		for i, seq := range want {
			view, _, err := conn.Lasting(t.Context())
			if err == nil {
				_, err = view.(sut.Incrementer).Increment(t.Context(), "c", 1)
			}
			if err != nil || !strings.Contains((*asked)[i+1], `"seq":`+seq+",") {
				t.Fatalf("sent %q, want the numbers %s; error: %v", *asked, want, err)
			}
		}
	}
}

func TestHalfOfTheLastingSessionsAreClosedSoon(t *testing.T) {
	conn, asked := script(t, map[string]string{
		"/v1/session/open": `{"session":7}`, "/v1/session/close": `{"ok":true}`,
	})
	var opened []int // before which requests
	for i := range 2*(sessionRequests+shortSessionRequests) + 1 {
		*asked = nil
		if _, _, err := conn.Lasting(t.Context()); err != nil {
			t.Fatal(err)
		}
		if len(*asked) > 0 {
			opened = append(opened, i)
		}
	}
	if diff := cmp.Diff([]int{0, 2, 22, 24, 44}, opened); diff != "" {
		t.Error(diff)
	}
}
