package importer

import (
	"strings"
	"testing"
)

// TestEveryRecord checks that each record is checked or named, and that a skipped record that could
// be an operation puts the verdict in doubt.
func TestEveryRecord(t *testing.T) {
	const pattern = `start=.a end=.b fields=(.line | capture("^(?<a>\\d) (?<b>\\d) (?<op>\\w+) (?<v>\\d)"))`
	const put = "0 invoke put 5\n0 ok put null\n"
	for _, tc := range []struct {
		name, rules, file, want string
		says                    string // part of the notes and doubts
	}{
		{name: "a client that is called observer",
			file: "client,op,value,start,end\nobserver,put,5,1,2\n", want: put, says: `"observer" is 0`},
		{name: "such a client in Jepsen's format",
			file: lines(":observer invoke read nil", ":observer ok read 5"),
			want: "0 invoke read null\n0 ok read 5\n", says: `"observer" is 0`},
		{name: "an observer that only reports", file: lines(":observer info status 1"),
			want: "observer info status 1\n", says: "skipped 1 record of the observer"},
		{name: "a nemesis that adds a node", file: lines(":nemesis info add :n4"),
			want: "nemesis info add \":n4\"\n", says: "skipped 1 record of the nemesis"},
		{name: "a nemesis that reads", file: lines(":nemesis invoke read nil", ":nemesis ok read 5"),
			want: "nemesis info read\nnemesis info read 5\n",
			says: "doubt true true line 2: it is not known whether a read by the nemesis"},
		{name: "the hint makes it a client",
			rules: `process=(if .client=="nemesis" then "client" else .client end)`,
			file:  "client,op,value,start,end\nnemesis,put,5,1,2\n", want: put, says: `"client" is 0`},
		{name: "records that the map ignores", rules: `ignore=.op=="ping"`,
			file: "op,value,start,end\nput,5,1,2\nping,,3,4\n", want: put,
			says: `skipped 1 record matching the "ignore" rule of --map: line 3`},
		{name: "a line about something else", rules: pattern, file: "1 2 put 5\n\nleader elected\n",
			want: put, says: "selects nothing: line 3"},
		{name: "an operation that the pattern misses", rules: pattern, file: "1 2 put 5\n3 - put 6\n",
			want: put, says: "doubt true true line 2: a line with put does not match"},
		{name: "the hint leaves it out", rules: pattern + ` ignore=(.line // "" | test("put"))`,
			file: "1 2 put 5\n3 - put 6\n", want: put, says: `matching the "ignore" rule`},
		{name: "a second list of operations",
			file: `{"a":[{"op":"put","value":5,"start":1,"end":2}],` + "\n" +
				`"b":[{"op":"get","value":6,"start":3,"end":4}]}`,
			want: put, says: `doubt true true line 2: the member "b" has operations too`},
		{name: "the hint reads both lists", rules: "fields=.[][]",
			file: `{"a":[{"op":"put","value":5,"start":1,"end":2}],"b":[{"op":"get","value":6,"start":3,"end":4}]}`,
			want: put + "0 invoke get null\n0 ok get 6\n"},
		{name: "an answer that names no client",
			file: `{"t":1,"phase":"start","client":0,"op":"put","value":5} {"t":2,"phase":"end","client":0}
{"t":3,"phase":"start","client":0,"op":"get"} {"t":4,"phase":"end","op":"get","value":6}`,
			want: put + "0 invoke get null\n", says: "doubt true false line 2: an operation ends here"},
		{name: "a title above a table", file: "Results of Monday\nop,value,start,end\nput,5,1,2\n",
			want: put, says: "skipped 1 record without an operation: line 1"},
		{name: "a named process in Jepsen's text",
			file: "0\t:invoke\t:write\t5\n:checker\t:invoke\t:read\tnil\n",
			want: "0 invoke write 5\n1 invoke read null\n", says: `"checker" is 1`},
		{name: "a value of several lines in Jepsen's text",
			file: "0\t:invoke\t:write\t5\n:nemesis\t:info\t:kill\t#error {\n" +
				" :cause \"no\nhost\"\n :via []}\nINFO all is well\n0\t:info\t:write\t[\n5]\t:timeout\n",
			want: "0 invoke write 5\nnemesis info kill {\"cause\":\"no\\nhost\",\"via\":[]}\n" +
				"0 info write [5] (timeout)\n",
			says: "skipped 1 record without an operation: line 6"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got := remarks(wantHistory(t, tc.file, Options{Map: tc.rules}, tc.want))
			if !strings.Contains(got, tc.says) ||
				strings.Contains(got, "doubt") != strings.Contains(tc.says, "doubt") {
				t.Errorf("got remarks %q, want %q", got, tc.says)
			}
		})
	}
}

// TestValueThatNeverEnds checks that an open bracket does not swallow the operations after it.
func TestValueThatNeverEnds(t *testing.T) {
	_, err := Read(strings.NewReader("0\t:invoke\t:write\t5\n1\t:invoke\t:write\t[5\n"+
		"0\t:ok\t:write\t5]\n"), Options{})
	if err == nil || err.Error() != "line 2: the value does not end" {
		t.Errorf("got %v, want an error about line 2", err)
	}
}

// TestLostRecordIsADoubt checks the safety net: a record that no stage accounts for.
func TestLostRecordIsADoubt(t *testing.T) {
	r, err := newReader(Options{})
	if err == nil {
		err = r.read(strings.NewReader("op,value,start,end\nput,5,1,2\nget,6,3,4\n"))
	}
	if err != nil {
		t.Fatal(err)
	}
	r.calls = r.calls[:1]
	out, err := r.finish()
	if err != nil {
		t.Fatal(err)
	}
	if got := out.Unclear(true, false); !strings.Contains(got, "2 records were read, but 1 were") {
		t.Errorf("got the doubts %q", got)
	}
}
