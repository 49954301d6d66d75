package importer

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestEveryField checks that no field is silently skipped: each is either read or asked about.
func TestEveryField(t *testing.T) {
	for _, tc := range []struct {
		name string
		opts Options
		file string
		want string
		says string // part of the notes, questions and doubts
	}{
		{name: "a status beside fields that a map names",
			opts: Options{Map: `f=.tags.verb value=.tags.load`},
			file: `{"start":1,"end":2,"tags":{"verb":"write","load":7,"status":"ok"}}
{"start":3,"end":4,"tags":{"verb":"write","load":8,"status":"timeout"}}`,
			want: "0 invoke write 7\n0 ok write null\n0 invoke write 8\n0 info write (timeout)\n"},
		{name: "a key beside a field that a map names",
			opts: Options{Map: `value=.tags["kv.load"]`},
			file: `[{"name":"put","start":1,"end":2,"tags":{"kv.key":"x","kv.load":7}}]`,
			want: "0 invoke put x: 7\n0 ok put x: null\n"},
		{name: "a field of the map's name that the map does not use",
			opts: Options{Map: `key=.row`},
			file: "op,row,key,value,start,end\nput,x,a,7,1,2\n",
			want: "0 invoke put x: 7\n0 ok put x: null\n", says: "--map 'key=.row unchecked=.key'"},
		{name: "a field that is a time by its name, and a function by the map",
			opts: Options{Map: `f=.call`},
			file: `{"call":"put","value":7,"start":1,"end":2}`,
			want: "0 invoke put 7\n0 ok put null\n"},
		{name: "a function of the map, where most operations name another in an object",
			opts: Options{Map: `write=.request.operation=="update"`},
			file: `{"request":{"operation":"read"},"value":5,"start":1,"end":2}
{"request":{"operation":"read"},"value":5,"start":3,"end":4}
{"request":{"operation":"update"},"value":5,"start":5,"end":6}`,
			want: "0 invoke read null\n0 ok read 5\n0 invoke read null\n0 ok read 5\n" +
				"0 invoke write 5\n0 ok write null\n"},
		{name: "a time that is a sum", opts: Options{Map: `end=.startTime+.duration`},
			file: `{"op":"put","value":7,"startTime":1797796800000000,"duration":5}`,
			want: "0 invoke put 7\n0 ok put null\n"},
		{name: "values under a name of their own, which come again soon",
			file: "op,message,start,end\nenqueue,a,1,2\ndequeue,a,3,4\nenqueue,b,5,6\ndequeue,b,7,8\n" +
				"enqueue,c,9,10\ndequeue,c,11,12\n",
			want: "0 invoke enqueue \"a\"\n0 ok enqueue null\n0 invoke dequeue null\n0 ok dequeue \"a\"\n" +
				"0 invoke enqueue \"b\"\n0 ok enqueue null\n0 invoke dequeue null\n0 ok dequeue \"b\"\n" +
				"0 invoke enqueue \"c\"\n0 ok enqueue null\n0 invoke dequeue null\n0 ok dequeue \"c\"\n",
			says: "the values that were written"},
		{name: "a path that is the key, though its query has the value",
			opts: Options{Map: `value=(.url | capture("v=(?<v>\\d+)")?.v) answer=.found`},
			file: `{"method":"PUT","url":"/kv/a?v=1","start":1,"end":2}
{"method":"PUT","url":"/kv/b?v=2","start":3,"end":4}
{"method":"GET","url":"/kv/a","found":"1","start":5,"end":6}`,
			want: "0 invoke put /kv/a: \"1\"\n0 ok put /kv/a: null\n0 invoke put /kv/b: \"2\"\n" +
				"0 ok put /kv/b: null\n0 invoke get /kv/a: null\n0 ok get /kv/a: \"1\"\n"},
		{name: "an object that comes with some operations only",
			file: `{"op":"add","value":2,"start":1,"end":2,"Trouble":null}
{"op":"add","value":3,"start":3,"end":4,"Trouble":{"Text":"too slow"}}`,
			want: "0 invoke add 2\n0 ok add null\n0 invoke add 3\n0 ok add null\n",
			says: "unknown=.Trouble.Text!=null"},
		{name: "a list that comes with some operations only",
			file: `{"op":"add","value":2,"start":1,"end":2}
{"op":"add","value":3,"start":3,"end":4,"Troubles":["too slow"]}`,
			want: "0 invoke add 2\n0 ok add null\n0 invoke add 3\n0 ok add null\n",
			says: "unknown=.Troubles!=null"},
		{name: "a condition that only tells ends from begins",
			opts: Options{Map: `time=.at invoke=.ev=="REQ" ok=.ev=="RSP"`},
			file: `{"at":1,"ev":"REQ","op":"lock","client":1} {"at":2,"ev":"RSP","client":1,"result":"busy"}`,
			want: "1 invoke lock null\n1 fail lock (busy)\n"},
		{name: "a word that joins a begin to its end, and is no value",
			file: `{"time":1,"msg":"started","req":"aa","op":"add","value":2}
{"time":2,"msg":"started","req":"bb","op":"add","value":3} {"time":3,"msg":"gc finished","heap":5}
{"time":4,"msg":"finished","req":"aa"} {"time":5,"msg":"finished","req":"bb","status":"timeout"}`,
			want: "0 invoke add 2\n1 invoke add 3\n0 ok add null\n1 info add (timeout)\n",
			says: "skipped 1 record without an operation"},
		{name: "statements of transactions",
			opts: Options{Map: `ignore=(.op=="BEGIN" or .op=="COMMIT")`},
			file: "tx,op,value,start,end\n1,BEGIN,,1,1\n1,write,5,2,2\n1,COMMIT,,3,3\n2,BEGIN,,4,4\n" +
				"2,write,6,5,5\n2,COMMIT,,6,6\n3,BEGIN,,7,7\n3,read,6,8,8\n3,COMMIT,,9,9\n",
			want: "0 invoke write 5\n0 ok write null\n0 invoke write 6\n0 ok write null\n" +
				"0 invoke read null\n0 ok read 6\n",
			says: "the meaning of .tx is not known"},
		{name: "lists as databases print them",
			file: "op;value;result;start;end\nadd;1;;1;2\nadd;2;;3;4\nread;;{1,2};5;6\nread;;[1 2];7;8\n",
			want: "0 invoke add 1\n0 ok add null\n0 invoke add 2\n0 ok add null\n" +
				"0 invoke read null\n0 ok read [1,2]\n0 invoke read null\n0 ok read [1,2]\n"},
		{name: "elements under a name of their own, which reads print as a list",
			file: "op;member;members;start;end\nadd;1;;1;2\nadd;2;;3;4\nadd;3;;5;6\nread;;[1 2 3];7;8\n",
			want: "0 invoke add 1\n0 ok add null\n0 invoke add 2\n0 ok add null\n0 invoke add 3\n" +
				"0 ok add null\n0 invoke read null\n0 ok read [1,2,3]\n",
			says: ".members holds the values that were read, and .member"},
		{name: "a read that may return a stale value",
			file: "op,value,snapshot,start,end\nput,1,,1,2\nput,2,,3,4\nget,1,17,5,6\n",
			want: "0 invoke put 1\n0 ok put null\n0 invoke put 2\n0 ok put null\n" +
				"0 invoke get null\n0 ok get 1\n",
			says: "the meaning of .snapshot is not known"},
		{name: "texts with brackets that were written",
			file: "op;value;start;end\nput;[a b];1;2\nget;[a b];3;4\n",
			want: "0 invoke put \"[a b]\"\n0 ok put null\n0 invoke get null\n0 ok get \"[a b]\"\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := wantHistory(t, tc.file, tc.opts, tc.want)
			if got := remarks(r); !strings.Contains(got, tc.says) || tc.says == "" && got != "" {
				t.Errorf("got remarks %q, want %q", got, tc.says)
			}
		})
	}
}

// TestRemark checks that an error that may have followed a success produces a remark.
func TestRemark(t *testing.T) {
	r, err := Read(strings.NewReader("op,value,error,start,end\nadd,1,,1,2\nadd,2,not sent,3,4\n"),
		Options{})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Remarks) != 1 || !strings.Contains(r.Remarks[0].Hint, `fail=.error=="not sent"`) {
		t.Fatalf("got %+v", r.Remarks)
	}
	other, err := Read(strings.NewReader("op,value,error,start,end\nadd,2,not sent,3,4\n"),
		r.Remarks[0].Else)
	if err != nil {
		t.Fatal(err)
	}
	if got := brief(other.History); !strings.Contains(got, "fail add") {
		t.Errorf("the other reading is %q", got)
	}
}

// TestSecondsSince1970 checks that times in whole seconds keep the durations given in the file.
func TestSecondsSince1970(t *testing.T) {
	r, err := Read(strings.NewReader("op,value,start,end\nput,1,1797796800,1797796800\n"+
		"put,2,1797796800,1797796800\nput,3,1797796800,1797796803\n"), Options{Paced: true})
	if err != nil {
		t.Fatal(err)
	}
	ops := r.History.Ops
	if got := ops.At(ops.Len() - 1).Time.Round(1e6).Seconds(); got != 3 {
		t.Errorf("the last operation ends at %v s, want 3", got)
	}
}

// TestNonASCIINames checks that the hint quotes names that jq accepts only in quotes.
func TestNonASCIINames(t *testing.T) {
	_, err := Read(strings.NewReader("操作,start,end\nget,1,2\n"), Options{Map: "f=.操作"})
	if e, _ := errors.AsType[*Error](err); e == nil || !strings.Contains(e.Hint(), `."操作"`) {
		t.Errorf("got %v", err)
	}
}

// TestManyKeys checks that a field that names a new object almost every time raises a question.
func TestManyKeys(t *testing.T) {
	var file strings.Builder
	file.WriteString("op,thing,value,start,end\n")
	for i := range 20 {
		fmt.Fprintf(&file, "put,thing-%d,%d,%d,%d\n", i, i, 10*i, 10*i+1)
		if i%4 == 3 {
			fmt.Fprintf(&file, "get,thing-%d,%d,%d,%d\n", i-1, i-1, 10*i+2, 10*i+3)
		}
	}
	r, err := Read(strings.NewReader(file.String()), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got := remarks(r); !strings.Contains(got, "whether .thing is the key") {
		t.Errorf("got remarks %q", got)
	}
}

// TestEmptyCells checks that space-aligned cells belong to the name above them.
func TestEmptyCells(t *testing.T) {
	r, err := Read(strings.NewReader("CLIENT  OP    VALUE  START  END    RESULT\n"+
		"1       add   1      0,003  0,020\n1       read         0,030  0,040  {1}\n"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	want := "1 invoke add 1\n1 ok add null\n1 invoke read null\n1 ok read [1]\n"
	if diff := cmp.Diff(want, brief(r.History)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	file := "OP    VALUE  START  END\nadd   1      1      2\nget   1  4\n"
	_, err = Read(strings.NewReader(file), Options{})
	if err == nil {
		t.Error("a cell that is not below any name was accepted")
	}
}

// TestPhaseIsNotSuccess checks that a condition for starts implies nothing about outcomes. The
// other words in that field give the outcome or raise a question.
func TestPhaseIsNotSuccess(t *testing.T) {
	for word, want := range map[string]string{
		"refused": "2 fail put (refused)", "granted": "2 ok put", "vetoed": "the meaning of .step",
	} {
		file := "t,client,op,value,step\n1,1,put,7,go\n2,1,put,7,well\n3,2,put,8,go\n4,2,put,8," + word +
			"\n5,1,get,,go\n6,1,get,7,well\n"
		r, err := Read(strings.NewReader(file), Options{Map: `invoke=.step=="go"`})
		if err != nil {
			t.Fatal(err)
		}
		if got := brief(r.History) + remarks(r); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s in it", word, got, want)
		}
	}
}

// TestUnusedPathMayBeKey checks that an INVALID verdict never rests only on a map that ignores the
// path of a write, and that a hint suggests the path as the key.
func TestUnusedPathMayBeKey(t *testing.T) {
	file := "method,path,code,found,start,end\nPUT,/box/1?is=5,7,,1,2\nPUT,/box/2?is=6,7,,3,4\n" +
		"GET,/box/1,8,5,5,6\nGET,/box/2,9,6,7,8\n"
	opts := Options{Map: `value=(.path | capture("is=(?<n>.)")?.n) answer=.found unused=.code,.path`}
	r, err := Read(strings.NewReader(file), opts)
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Questions) != 1 || !strings.Contains(r.Questions[0].Text, "the same .path") {
		t.Fatalf("got remarks %q", remarks(r))
	}
	other, err := Read(strings.NewReader(file), r.Questions[0].Else)
	if err != nil {
		t.Fatal(err)
	}
	if got := brief(other.History); !strings.Contains(got, "get /box/1: ") {
		t.Errorf("the other reading is %s", got)
	}
	file = "method,path,body,size,start,end\nPUT,/box/1,a,0,1,2\nPUT,/box/2,b,0,3,4\n" +
		"GET,/box/1,YQ==,4,5,6\nGET,/box/2,Yg==,5,7,8\n"
	if r, err = Read(strings.NewReader(file), Options{}); err != nil {
		t.Fatal(err)
	}
	if got := remarks(r); !strings.Contains(got, "key=.path") {
		t.Errorf("got remarks %q", got)
	}
}

// TestRepeatedRule checks that every copy of a rule applies, as in the maps that raftcheck
// suggests.
func TestRepeatedRule(t *testing.T) {
	wantHistory(t,
		"op,value,other,how,start,end\nsave,1,,late,1,2\nstore,,2,lost,3,4\nget,1,,fine,5,6\n",
		Options{Map: `unknown=.how=="late" unknown=.how=="lost" write=.op=="save" write=.op=="store" ` +
			`value=.value value=.other`},
		"0 invoke write 1\n0 info write\n0 invoke write 2\n0 info write\n0 invoke get null\n0 ok get 1\n")
}
