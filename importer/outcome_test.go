package importer

import (
	"archive/zip"
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
)

// TestUnknownWordIsNotSuccess checks each rule of outcome.go on a small history. wary is the
// expected result if no unknown word counts as success.
func TestUnknownWordIsNotSuccess(t *testing.T) {
	for _, tc := range []struct{ name, file, want, wary, says string }{
		{name: "the name of a field is a word for how an operation ended",
			file: "op,client,granted,start,end\nlock,1,true,1,2\nlock,2,false,3,4\n",
			want: "1 ok lock null\n2 info lock\n", says: ".granted==false"},
		{name: "a field named after a failure is true",
			file: "op,client,timedOut,start,end\nlock,1,false,1,2\nlock,2,true,3,4\n",
			want: "1 ok lock null\n2 info lock (timedout)\n"},
		{name: "a word in a field of unknown meaning, with which no read ever found anything",
			file: "op,value,fin,start,end\nput,5,bien,1,2\nget,5,bien,3,4\nget,,perdu,5,6\n",
			want: "0 ok put null\n0 ok get 5\n0 ok get null\n",
			says: "ok=.fin==VALUE"},
		{name: "a field in which each word comes with success says nothing of failures",
			says: "the meaning of .rack is not known",
			file: "op,value,rack,start,end\nput,5,a,1,2\nget,5,a,3,4\nget,5,b,5,6\n",
			want: "0 ok put null\n0 ok get 5\n0 ok get 5\n"},
		{name: "numbers of operations say nothing of failures",
			says: "the meaning of .lfd is not known",
			file: "op,value,lfd,start,end\nput,5,1,1,2\nput,6,2,3,4\nget,5,3,5,6\n",
			want: "0 ok put null\n0 ok put null\n0 ok get 5\n"},
		{name: "a field that is the same for all operations with a function",
			says: "the meaning of .fin is not known",
			file: "op,value,fin,start,end\nput,5,abgelegt,1,2\nput,6,abgelegt,3,4\nget,6,da,5,6\n",
			want: "0 ok put null\n0 ok put null\n0 ok get 6\n"},
		{name: "an unwritten string in place of an answer",
			file: "op,value,start,end\nput,5,1,2\nget,5,3,4\nget,java.io.IOException,5,6\n",
			want: "0 ok put null\n0 ok get 5\n0 ok get \"java.io.IOException\"\n",
			wary: "0 ok put null\n0 ok get 5\n0 info get\n", says: `.value=="java.io.IOException"`},
		{name: "an unwritten string next to a word for success",
			file: "op,value,status,start,end\nput,five,ok,1,2\nget,six,ok,3,4\n",
			want: "0 ok put null\n0 ok get \"six\"\n"},
		{name: "clients release only the locks that they got",
			file: "op,client,lock,fin,start,end\nlock,1,a,oui,1,2\nlock,2,a,non,3,4\nlock,2,a,non,5,6\n" +
				"unlock,1,a,oui,7,8\n",
			want: "1 ok lock a: null\n2 ok lock a: null\n2 ok lock a: null\n1 ok unlock a: null\n",
			says: "the meaning of .fin is not known"},
		{name: "an error in the field that has the answers, whose name says nothing",
			file: "op,v,res,start,end\nput,5,OK,1,2\nget,,5,3,4\nput,6,no leader,5,6\nget,,5,7,8\n" +
				"put,7,OK,9,10\nget,,7,11,12\n",
			want: "0 ok put null\n0 ok get 5\n0 info put\n0 ok get 5\n0 ok put null\n0 ok get 7\n",
			says: `.res=="no leader"`},
		{name: "a write that answers another number than others",
			file: "op,value,result,start,end\nput,5,0,1,2\nget,,5,3,4\nput,6,-11,5,6\nget,,5,7,8\n",
			want: "0 ok put null\n0 ok get 5\n0 ok put null\n0 ok get 5\n",
			says: "ok=.result==VALUE"},
		{name: "a number that several reads found and nobody wrote",
			file: "op,value,start,end\nput,5,1,2\nget,5,3,4\nget,-110,5,6\nget,-110,7,8\n",
			want: "0 ok put null\n0 ok get 5\n0 ok get -110\n0 ok get -110\n",
			wary: "0 ok put null\n0 ok get 5\n0 info get\n0 info get\n", says: ".value==-110"},
		{name: "a lock that was not found was not acquired",
			file: "op,client,status,start,end\nlock,1,404,1,2\n", want: "1 fail lock (404)\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			ends := func(opts Options) (string, *Reading) {
				r, err := Read(strings.NewReader(tc.file), opts)
				if err != nil {
					t.Fatal(err)
				}
				var all []string
				for line := range strings.Lines(brief(r.History)) {
					if !strings.Contains(line, " invoke ") {
						all = append(all, line)
					}
				}
				return strings.Join(all, ""), r
			}
			got, r := ends(Options{})
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			if tc.wary == "" {
				tc.wary = tc.want
			}
			if got, _ := ends(Options{unknownOutcomes: assumeUnknown}); got != tc.wary {
				t.Errorf("with assumeUnknown (-want +got):\n%s",
					cmp.Diff(tc.wary, got))
			}
			if says := remarks(r); !strings.Contains(says, tc.says) || tc.says == "" && says != "" ||
				strings.HasPrefix(tc.says, "the meaning of") && len(r.Questions) > 0 {
				t.Errorf("got remarks %q, want %q", says, tc.says)
			}
		})
	}
}

func TestStaleAnswerDoesNotProveSuccess(t *testing.T) {
	file := "op,value,status,start,end\nput,5,bien,1,2\n" + strings.Repeat("get,5,bien,3,4\n", 40) +
		"put,6,bien,5,6\nget,5,perdu,7,8\n"
	r, err := Read(strings.NewReader(file), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got := remarks(r); !strings.Contains(got, `.status=="perdu"`) {
		t.Errorf("got remarks %q", got)
	}
}

func TestAnsweredQuestionIsNotRepeated(t *testing.T) {
	file := "op,value,fin,rack,start,end\nput,5,bien,a,1,2\nget,5,bien,a,3,4\nget,,perdu,b,5,6\n"
	for _, answer := range []string{`unknown=.fin=="perdu" unused=.rack`, "unused=.fin,.rack"} {
		r, err := Read(strings.NewReader(file), Options{Map: answer})
		if err != nil {
			t.Fatal(err)
		}
		if len(r.Questions)+len(r.Doubts) > 0 {
			t.Errorf("after %s it says %q", answer, remarks(r))
		}
	}
}

func TestAConditionLeavesOtherWordsOpen(t *testing.T) {
	file := "op,value,fin,start,end\nput,5,bien,1,2\nput,6,perdu,3,4\nput,7,rate,5,6\n"
	for rules, isOpen := range map[string]bool{`unknown=.fin=="perdu"`: true, `ok=.fin=="bien"`: false} {
		r, err := Read(strings.NewReader(file), Options{Map: rules})
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Unclear(true, false); strings.Contains(got, "the meaning of .fin") != isOpen {
			t.Errorf("after %s it says %q", rules, got)
		}
	}
}

func TestMapIdentifiesEndRecords(t *testing.T) {
	file := `{"action":"call","who":1,"data":{"op":"put","key":"x","value":5}}
{"action":"return","who":1,"data":{"unknown":false}}
{"action":"call","who":1,"data":{"op":"put","key":"x","value":6}}
{"action":"return","who":1,"data":{"unknown":true}}`
	for _, more := range []string{"", ` put=.data.op=="put"`} {
		r, err := Read(strings.NewReader(file),
			Options{Map: `invoke=.action=="call" ok=.action=="return"` + more})
		if err != nil {
			t.Fatal(err)
		}
		want := "1 invoke put x: 5\n1 ok put x: null\n1 invoke put x: 6\n1 info put x: (true)\n"
		if diff := cmp.Diff(want, brief(r.History)); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
}

func TestUnclearListsAllDoubts(t *testing.T) {
	file := "value,op,start,end\n5,schreiben,1,2\n5,lesen,3,4\n"
	r, err := Read(strings.NewReader(file), Options{})
	if err != nil {
		t.Fatal(err)
	}
	want := `line 2: the function "schreiben" is not known; line 3: the function "lesen" is not known; ` +
		`--map 'FUNCTION=.op=="schreiben" FUNCTION=.op=="lesen"' with read, write`
	if got := r.Unclear(false, false); !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestValueFieldsAreInferredFromReads(t *testing.T) {
	for _, tc := range []struct{ name, file, want, says string }{
		{"a set whose elements are in fields of unknown meaning",
			`{"event":"request","client":1,"req":1,"op":"add","elem":0}
{"event":"response","client":1,"req":1,"op":"add","result":"ok"}
{"event":"request","client":1,"req":2,"op":"add","elem":7}
{"event":"response","client":1,"req":2,"op":"add","result":"ok"}
{"event":"request","client":1,"req":3,"op":"read"}
{"event":"response","client":1,"req":3,"op":"read","result":"ok","elems":[0,7]}`,
			"1 invoke add 0\n1 ok add null\n1 invoke add 7\n1 ok add null\n1 invoke read null\n" +
				"1 ok read [0,7]\n", ".elems holds the values that were read, and .elem"},
		{"one field with both",
			"op,wert,start,end\nput,5,1,2\nput,6,3,4\nget,5,5,6\nget,6,7,8\n",
			"0 invoke put 5\n0 ok put null\n0 invoke put 6\n0 ok put null\n0 invoke get null\n0 ok get 5\n" +
				"0 invoke get null\n0 ok get 6\n", ".wert holds the values that were read, and .wert"},
		{"keys that are like values, and answers of which some are words",
			"op,nom,wert,start,end\nput,a,5,1,2\nput,b,6,3,4\nget,a,5,5,6\nget,b,6,7,8\nget,b,weg,9,10\n",
			"0 invoke put null\n0 ok put null\n0 invoke put null\n0 ok put null\n0 invoke get null\n" +
				"0 ok get null\n0 invoke get null\n0 ok get null\n0 invoke get null\n0 ok get null\n",
			"the put has no value"},
		{"two fields that can have them",
			"op,wert,kopie,start,end\nput,5,5,1,2\nput,6,6,3,4\nget,5,5,5,6\nget,6,6,7,8\n",
			"0 invoke put null\n0 ok put null\n0 invoke put null\n0 ok put null\n0 invoke get null\n" +
				"0 ok get null\n0 invoke get null\n0 ok get null\n", "the put has no value"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := wantHistory(t, tc.file, Options{}, tc.want)
			if got := remarks(r); !strings.Contains(got, tc.says) {
				t.Errorf("got remarks %q, want %q", got, tc.says)
			}
		})
	}
}

func TestEncodingsAndArchives(t *testing.T) {
	table := "op,Schlüssel,value,start,end\nput,Büro,5,1,2\n"
	var packed bytes.Buffer
	z := zip.NewWriter(&packed)
	for _, name := range []string{"__MACOSX/._ops.csv", "results/ops.csv"} {
		w, err := z.Create(name)
		if err == nil {
			_, err = w.Write([]byte(table))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	yaml := "# by hand\n---\nops:\n  - op: put\n    Schlüssel: Büro\n    value: 5\n    start: 1\n" +
		"    end: 2\n"
	for name, file := range map[string]string{
		"UTF-8": table, "an archive": packed.String(), "YAML": yaml,
		"PowerShell": "#TYPE System.Management.Automation.PSCustomObject\n" + table,
	} {
		r, err := Read(strings.NewReader(file), Options{Map: `key=."Schlüssel"`})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got := brief(r.History); got != "0 invoke put Büro: 5\n0 ok put Büro: null\n" {
			t.Errorf("%s: got %s", name, got)
		}
		if line := r.Line(0); name == "YAML" && line != 4 {
			t.Errorf("%s: the operation is on line %d, want 4", name, line)
		}
	}
}

func TestMicrosecondsSince1970(t *testing.T) {
	file := "op,start,end\ndelete,1710496800001000,1710496800002000\n"
	r, err := Read(strings.NewReader(file), Options{Paced: true})
	if err != nil {
		t.Fatal(err)
	}
	if took := r.History.Ops.At(1).Time - r.History.Ops.At(0).Time; took.Milliseconds() != 1 {
		t.Errorf("it took %v, want 1ms", took)
	}
}

func TestAStatedOutcomeWinsOverAnError(t *testing.T) {
	const (
		jepsen = `{:type :%s, :f :write, :value 1, :process 0, :time 2, :error %s}`
		invoke = "{:type :invoke, :f :write, :value 1, :process 0, :time 1}\n"
		line   = `{"op":"write","value":1,"start":1,"end":2,"status":%q,"error":%s}`
	)
	for _, tc := range []struct {
		form, format, word string
		want               history.Type
	}{
		{"both ends", invoke + jepsen, "fail", history.Fail},
		{"both ends", invoke + jepsen, "ok", history.Ok},
		{"both ends", invoke + jepsen, "info", history.Info},
		{"the end", jepsen, "fail", history.Fail},
		{"the end", jepsen, "ok", history.Ok},
		{"the end", jepsen, "info", history.Info},
		{"a log", line, "fail", history.Fail},
		{"a log", line, "failed", history.Info},
		{"a log", strings.Replace(line, "{", `{"unknown":true,`, 1), "fail", history.Info},
		{"a log in pairs", `{"op":"write","value":1,"client":0,"time":1,"event":"invoke"}
			{"op":"write","value":1,"client":0,"time":2,"event":%q,"error":%s}`, "fail", history.Fail},
		{"a table", "op,value,start,end,result,err\nwrite,1,1,2,%s,%s\n", "fail", history.Fail},
	} {
		for _, reason := range []string{`"no leader"`, `"timeout"`, `"conflict"`, "true", "11"} {
			var opts Options
			if tc.form == "the end" {
				opts.Map = "start=0 end=1"
			}
			file := fmt.Sprintf(tc.format, tc.word, reason)
			r, err := Read(strings.NewReader(file), opts)
			if err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			if got := r.History.Ops.At(1).Type; got != tc.want {
				t.Errorf("%s: %s: got %v, want %v", tc.form, file, got, tc.want)
			}
		}
	}
}
