package described

import (
	"errors"
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

const listRequest = `
members:
  list:
    path: /list
    answers: [{status: [200], is: ok}]
    voters: "{{.JSON.voters}}"
    learners: "{{.JSON.learners}}"
`

const singleChanges = listRequest + `
  add: {method: POST, path: "/add/{{.Member.Addr}}", answers: &ok [{status: [200], is: ok}]}
  add_learner: {method: POST, path: "/learner/{{.Member.ID}}", answers: *ok}
  promote: {method: POST, path: "/promote/{{.MemberID}}", answers: *ok}
  remove: {method: POST, path: "/remove/{{.MemberID}}", answers: *ok}
transfer: {method: POST, path: "/transfer/{{.To.ID}}/{{.MemberID}}", answers: *ok}
`

var withDemote = strings.Replace(singleChanges, "  remove:",
	`  demote: {method: POST, path: "/demote/{{.MemberID}}", answers: *ok}`+"\n  remove:", 1)

const wholeChanges = listRequest + `
  learners: true
  set:
    method: POST
    path: /set
    body: '{{nodes "ID" "," .Voters}}+{{nodes "NUMBER" "," .Learners}}'
    answers: [{status: [200], is: ok}]
`

// fourNodes returns n1 and three further nodes, which get no requests.
func fourNodes(s *System, n1 sut.Node) []sut.Node {
	all := []sut.Node{n1}
	for _, n := range []string{"2", "3", "4"} {
		all = append(all, sut.Node{ID: sut.NodeID("n" + n), Addr: netip.MustParseAddr("127.0.0." + n)})
	}
	s.Acquaint(all)
	return all
}

func TestAChangeOfTheMembersBecomesARequest(t *testing.T) {
	const list = `{"voters":"n1=a http://127.0.0.2:2380=b","learners":"3=c"}`
	for _, tc := range []struct {
		keys, voters, learners string
		want                   string // the last request
		refused                bool
	}{
		{singleChanges, "124", "3", "POST /add/127.0.0.4", false},
		{singleChanges, "12", "34", "POST /learner/n4", false},
		{singleChanges, "123", "", "POST /promote/c", false},
		{singleChanges, "1", "3", "POST /remove/b", false},
		{singleChanges, "12", "", "POST /remove/c", false},
		{singleChanges, "12", "3", "GET /list", false},
		{singleChanges, "14", "3", "GET /list", true},
		{singleChanges, "1", "23", "GET /list", true},
		{withDemote, "1", "23", "POST /demote/b", false},
		{wholeChanges, "14", "23", "POST /set n1,n4+2,3", false},
		{strings.Replace(wholeChanges, "learners: true", "", 1), "14", "2", "", true},
		{"", "1", "", "", true},
	} {
		s := open(t, file+tc.keys, nil)
		n1, asked := serve(t, s, 200, list)
		all := fourNodes(s, n1)
		pick := func(numbers string) (nodes []sut.Node) {
			for _, digit := range numbers {
				nodes = append(nodes, all[digit-'1'])
			}
			return nodes
		}
		err := s.ChangeMembers(t.Context(), n1, pick(tc.voters), pick(tc.learners))
		refused := errors.Is(err, errors.ErrUnsupported) && sut.Definite(err)
		if *asked != tc.want || refused != tc.refused || err != nil && !refused {
			t.Errorf("voters %s, learners %s: got %q, %v, want %q, refused %v", tc.voters, tc.learners,
				*asked, err, tc.want, tc.refused)
		}
	}
}

func TestOnlyASentChangeHasAnUnknownOutcome(t *testing.T) {
	for keys, definite := range map[string]bool{singleChanges: true, wholeChanges: false} {
		s := open(t, file+keys, nil)
		n1, asked := serve(t, s, 500, "")
		err := s.SetMembers(t.Context(), n1, fourNodes(s, n1))
		if err == nil || sut.Definite(err) != definite {
			t.Errorf("after %s: got %v, want an error with definite %v", *asked, err, definite)
		}
	}
}

func TestTheListOfMembers(t *testing.T) {
	for body, want := range map[string][]sut.NodeID{
		`{"voters":"n1 127.0.0.2 127.0.0.3:80 n1","learners":"n4"}`: {"n1", "n2", "n3"},
		`{"voters":"n1 stranger","learners":""}`:                    nil,
		`{"voters":"","learners":""}`:                               nil,
		`{}`:                                                        nil,
	} {
		s := open(t, file+singleChanges, nil)
		n1, _ := serve(t, s, 200, body)
		fourNodes(s, n1)
		got, err := s.Members(t.Context(), n1)
		if !cmp.Equal(got, want) || (err == nil) != (want != nil) {
			t.Errorf("%s: got %v, %v, want %v", body, got, err, want)
		}
	}
}

func TestATransferKnowsTheIDOfTheMember(t *testing.T) {
	s := open(t, file+singleChanges, nil)
	n1, asked := serve(t, s, 200, `{"voters":"n1=a n2=b","learners":""}`)
	all := fourNodes(s, n1)
	if err := s.Transfer(t.Context(), n1, all[1]); err != nil || *asked != "POST /transfer/n2/b" {
		t.Errorf("got %q, %v", *asked, err)
	}
	if err := s.Transfer(t.Context(), n1, all[2]); !sut.Definite(err) {
		t.Errorf("to a node that is not a member: got %v, want a definite error", err)
	}
}

func TestTheCommandOfAJoiningNode(t *testing.T) {
	text := strings.Replace(file, `"--{{.Options.mode}}"`,
		`'{{.Joining}} {{nodes "ID" "," .Members}}'`, 1)
	s := open(t, text+wholeChanges+"  wipe: true\n", nil)
	all := fourNodes(s, sut.Node{ID: "n1"})
	if got := s.Command(all[0], all[:2]).Args[2]; got != "false n1,n2" {
		t.Errorf("a first member: got %q", got)
	}
	got := s.Joining(all[3], all[1:3], all)
	if got.Args[0] != "--id=4" || got.Args[2] != "true n2,n3" || got.AddFirst || !got.Wipe {
		t.Errorf("a joining node: got %+v", got)
	}
}

func TestAProgramChangesTheMembers(t *testing.T) {
	if _, err := os.Stat("/bin/sh"); err != nil {
		t.Skip("the client program needs a shell")
	}
	s := open(t, `
name: p
members: {functions: [add, remove]}
program:
  command:
    - /bin/sh
    - -c
    - |
      read -r line
      case $line in
      *'"workload":"members","f":"list"}') echo '{"id":1,"value":{"voters":["n1","n2=b"]}}';;
      *'"f":"remove","value":{"addr":"127.0.0.2","id":"n2","member_id":"b","number":2}}')
        echo '{"id":1}';;
      *) echo '{"id":1,"error":{"code":11}}';;
      esac
      read -r line
`, nil)
	all := fourNodes(s, sut.Node{ID: "n1"})
	if err := s.SetMembers(t.Context(), all[0], all[:1]); err != nil {
		t.Errorf("remove: %v", err)
	}
	err := s.SetMembers(t.Context(), all[0], all[:3])
	if !sut.Definite(err) || !strings.Contains(err.Error(), "add on n1: code 11") {
		t.Errorf("add: got %v, want the refusal of the program", err)
	}
}

func TestAProgramMayOnlyListTheMembers(t *testing.T) {
	s := open(t, `
name: p
members: {}
program:
  command: [/bin/sh, -c, 'read -r l; echo ''{"id":1,"value":{"voters":["n2"]}}''; read -r l']
`, nil)
	all := fourNodes(s, sut.Node{ID: "n1"})
	if got, err := s.Members(t.Context(), all[0]); err != nil || len(got) != 1 || got[0] != "n2" {
		t.Errorf("got the voters %v, %v, want n2", got, err)
	}
}

// wantValidationError checks that the file is refused with a position and the text want.
func wantValidationError(t *testing.T, text, want string) {
	t.Helper()
	_, err := New(sut.Ref{Name: "store.yaml", Spec: text})
	if err == nil || !strings.Contains(err.Error(), want) ||
		!strings.Contains(err.Error(), "store.yaml:") {
		t.Errorf("got %v, want an error with a position and %q", err, want)
	}
}

func TestErrorsInTheMembers(t *testing.T) {
	const program = "name: p\nprogram: {command: [x]}\n"
	changed := func(old, new string) string { return strings.Replace(file+singleChanges, old, new, 1) }
	for text, want := range map[string]string{
		changed("  remove:", "  #"):                `"add" and "remove", or the key "set"`,
		changed("  promote:", "  #"):               `want both "add_learner" and "promote"`,
		changed("  remove:", "  set:"):             `"set" handles all`,
		changed("    voters:", "    #"):            `want the key "voters"`,
		changed("    learners:", "    #"):          `want the key "learners"`,
		changed(".Member.Addr", ".Member.Adr"):     "there is no .Member.Adr",
		changed("add: {method: POST,", "add: {"):   "want the HTTP method",
		changed("  leader:", "  #"):                `"status" needs the key "role" or "leader"`,
		file + "members: {functions: [set]}":       "this key requires a client program",
		program + "members: {functions: [set, x]}": `"x": want add,`,
		program + wholeChanges:                     "cannot be combined with a client program",
	} {
		wantValidationError(t, text, want)
	}
}

func TestAFileHasOnlyTheFeaturesOfItsKeys(t *testing.T) {
	features := []sut.Feature{sut.FeatureMembership, sut.FeatureLearners, sut.FeatureJointChange,
		sut.FeatureTransfer, sut.FeatureDemotion}
	for keys, want := range map[string][]bool{
		"":            {false, false, false, false, false},
		listRequest:   {false, false, false, false, false},
		singleChanges: {true, true, false, true, false},
		withDemote:    {true, true, false, true, true},
		wholeChanges:  {true, true, true, false, true},
	} {
		s := open(t, file+keys, nil)
		for i, f := range features {
			if got := sut.Offers[sut.Membership](s, f); got != want[i] {
				t.Errorf("%s with %q: got %v, want %v", f, keys, got, want[i])
			}
		}
	}
}
