package importer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCalls(t *testing.T) {
	for _, tc := range []struct{ name, file, want string }{
		{"porcupine's key-value store",
			`{"ClientId":0,"Input":{"Op":1,"Key":"x","Value":"a"},"Call":1,"Output":{"Value":""},"Return":9}
{"ClientId":1,"Input":{"Op":0,"Key":"x","Value":""},"Call":9,"Output":{"Value":"a"},"Return":12}`,
			"0 invoke put x: \"a\"\n1 invoke get x: null\n0 ok put x: null\n1 ok get x: \"a\"\n"},
		{"named functions, a cas, and an unknown outcome",
			`[{"client_id":0,"input":{"op":"write","value":1},"call":1,"output":null,"return":2},
{"input":{"op":"cas","from":1,"to":2},"call":3,"output":{"success":false},"return":4},
{"input":{"op":"write","value":3},"call":3,"output":{"error":"timeout"},"return":4}]`,
			"0 invoke write 1\n0 ok write null\n0 invoke cas [1,2]\n1 invoke write 3\n" +
				"0 ok cas {\"swapped\":false}\n1 info write (timeout)\n"},
		{"etcd's requests, whole and without empty members",
			`{"ClientId":2,"Input":{"Type":"range","LeaseGrant":null,"Range":{"Start":"k","End":"","Limit":0,
"Revision":0}},"Call":30,"Output":{"Txn":null,"Range":{"KVs":[{"Key":"k","Value":{"Value":"1"},
"ModRevision":2}],"Count":1},"Revision":2,"Persisted":false},"Return":40}`,
			`2 invoke etcd {"Range":{"Start":"k"},"Type":"range"}` + "\n" +
				`2 ok etcd {"Range":{"Count":1,"KVs":[{"Key":"k","ModRevision":2,"Value":{"Value":"1"}}]},` +
				`"Revision":2}` + "\n"},
		{"etcd's requests without an answer",
			`{"Input":{"Type":"txn","Txn":{"OperationsOnSuccess":[{"Type":"delete-operation","Delete":
{"Key":"k"}}]}},"Call":50,"Output":{"Error":"context deadline exceeded"},"Return":60}
{"Input":{"Type":"defragment","Defragment":{}},"Call":70,"Output":{"Revision":-1},"Return":80}
{"Input":{"Type":"leaseRevoke","LeaseRevoke":{"LeaseID":7}},"Call":90,
"Output":{"Persisted":true,"PersistedRevision":4},"Return":95}`,
			`0 invoke etcd {"Txn":{"OperationsOnSuccess":[{"Delete":{"Key":"k"},` +
				`"Type":"delete-operation"}]},"Type":"txn"}` + "\n0 info etcd (context deadline exceeded)\n" +
				`0 invoke etcd {"LeaseRevoke":{"LeaseID":7},"Type":"leaseRevoke"}` + "\n" +
				`0 ok etcd {"Persisted":true,"Revision":4}` + "\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			wantHistory(t, tc.file, Options{}, tc.want)
		})
	}
}

func TestReadFileReadsAllEtcdClients(t *testing.T) {
	dir := t.TempDir()
	for client, op := range map[string]string{
		"client-1": `{"Input":{"Op":"put","Key":"x","Value":"a"},"Call":1,"Return":2}`,
		"client-2": `{"Input":{"Op":"get","Key":"x"},"Call":3,"Output":{"Value":"a"},"Return":4}`,
	} {
		if err := os.Mkdir(filepath.Join(dir, client), 0o755); err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, client, "operations.json")
		if err := os.WriteFile(path, []byte(op), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	path, err := Find(dir)
	if err != nil {
		t.Fatal(err)
	}
	r, err := ReadFile(path, Options{})
	if err != nil || r.History.Ops.Len() != 4 {
		t.Fatalf("got %v, %v, want 4 operations", r, err)
	}
}

func TestRejectedFiles(t *testing.T) {
	for _, tc := range []struct{ name, file, says, hint string }{
		{"nothing", "", "empty", ""},
		{"a poem", "Whose woods these are\nI think I know", "not a history in a known format",
			"history.edn"},
		{"other JSON", `{"a":1}`, "the function of an operation, or the start and end of an operation; " +
			"the fields are .a", "--map"},
		{"a comma too many", `{"a":1,,}`, "", ""},
		{"a member without a value", `{"a":1,"b"}`, "", ""},
		{"a gap in a list", `{"a":[1,,2]}`, "", ""},
		{"an empty field, which does not say how an operation ended", `{"process":1,"f":"read","a":null}`,
			"cannot tell which field holds the start and end of an operation", "--map"},
		{"an invalid duration", "start,took,op\n10:00:01,long,delete",
			`"took": "long" is not a recognised duration`, ""},
		{"a duration beside times without a unit", "start,took_ms,op\n17,12,delete",
			"the times are numbers, and their unit is not known", "end=.start+.took_ms"},
		{"Jepsen's store format", "JEPSEN\x00\x00", "binary", "history.edn"},
		{"an end without a beginning", lines("0 ok read 1", "1 invoke read nil"),
			"line 1: an operation of process 0 ends here, but no matching operation has begun", "ignore="},
		{"only ends, as Elle accepts", lines("0 ok read 1"), "line 1: the file has only the ends",
			"start=0 end=1"},
		{"a beginning of no known type", lines("0 starting read nil", "0 ok read nil"),
			`line 1: cannot tell which field holds the start`, ""},
		{"two at once", lines("0 invoke read nil", "0 invoke read nil", "0 ok read 1"),
			"line 3: process 0 has 2 operations in progress, and it is not clear which one ends here",
			"id="},
		{"an end that is earlier", `{:type :invoke :process 0 :f :read :time 9}
{:type :ok :process 0 :f :read :time 8}`,
			"no matching operation has begun by that time (the lines are not in time order)", ""},
		{"an end that is earlier, in a known order", `{:type :invoke :process 0 :f :read :time 9 :index 0}
{:type :ok :process 0 :f :read :time 8 :index 1}`, "line 2: the operation's end time is before " +
			"its start time", ""},
		{"a date with ambiguous month and day",
			"op,value,start,end\nread,5,01/03/2024 10:00:00,01/03/2024 10:00:01",
			`line 2: the field "start": "01/03/2024 10:00:00" is not a recognised time`, "strptime"},
		{"keys here and there", lines("0 invoke read [1 nil]", "1 invoke read nil"), "line 1 has a key",
			"--keyed"},
		{"values that may be keys",
			lines("0 invoke acquire :a", "0 ok acquire :a", "1 invoke acquire :b"),
			"line 1: it is not clear whether \":a\" is a key", "--keyed yes"},
		{"the answer of another key", lines("0 invoke read [1 nil]", "0 ok read [2 5]"),
			"line 2: the answer [2,5] is for a different key", ""},
		{"a key that is missing",
			lines("0 invoke write [1 2]", "1 invoke read [1 nil]", "2 invoke swim 3"),
			"line 3: a swim has no key", ""},
		{"a call that ends too early", `{"Input":{"Op":"put","Value":1},"Call":9,"Return":2}`,
			"line 1: the operation ends before it begins", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			_, err := Read(strings.NewReader(tc.file), Options{})
			if err == nil || !strings.Contains(err.Error(), tc.says) {
				t.Fatalf("got %v, want it to say %q", err, tc.says)
			}
			h, _ := err.(interface{ Hint() string })
			if tc.hint != "" && (h == nil || !strings.Contains(h.Hint(), tc.hint)) {
				t.Errorf("got the hint of %v, want %q", h, tc.hint)
			}
		})
	}
}

func TestFieldThatIsNotTheKey(t *testing.T) {
	file := "op,table,size,value,start,end\n" +
		"put,a,7,1,1,2\nput,b,7,2,3,4\nget,a,0,1,5,6\nget,b,0,2,7,8\n"
	r, err := Read(strings.NewReader(file), Options{})
	if err != nil {
		t.Fatal(err)
	}
	got := remarks(r)
	if !strings.Contains(got, "whether .table is the key") {
		t.Errorf("the field table may name the object, and it says %q", got)
	}
	if strings.Contains(got, "whether .size is the key") {
		t.Errorf("nobody reads what was written under the same size, and it says %q", got)
	}
}

func TestMapNamesMissingField(t *testing.T) {
	file := `{"op":"read","val":5,"start":1,"end":2}`
	_, err := Read(strings.NewReader(file), Options{Map: "answer=.vall"})
	if err == nil || !strings.Contains(err.Error(), "nothing in the file has the field .vall") {
		t.Errorf("got %v", err)
	}
}

func TestMapMatchesNoOKRecord(t *testing.T) {
	_, err := Read(strings.NewReader("op,code,start,end\nread,200,1,2\n"), Options{Map: `ok=.code=="200"`})
	if err == nil || !strings.Contains(err.Error(), "no record matches the ok rule") {
		t.Errorf("got %v", err)
	}
}
