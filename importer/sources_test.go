package importer

import (
	"strings"
	"testing"
)

// TestSources checks how the output of each tool is interpreted. docs/reference/HISTORIES.md has a
// row for each tool.
func TestSources(t *testing.T) {
	for _, tc := range []struct {
		name string
		opts Options
		file string
		want string
		says string // part of the notes, questions and doubts; empty if there are none
	}{
		{name: "Jepsen: a queue that is drained",
			file: lines("0 invoke enqueue 7", "0 ok enqueue 7", "0 invoke enqueue 8", "0 ok enqueue 8",
				"1 invoke drain nil", "1 ok drain [7 8]"),
			want: "0 invoke enqueue 7\n0 ok enqueue 7\n0 invoke enqueue 8\n0 ok enqueue 8\n" +
				"1 invoke dequeue null\n2 invoke dequeue null\n3 invoke dequeue null\n" +
				"1 ok dequeue 7\n2 ok dequeue 8\n3 ok dequeue null\n",
			says: "a concurrent operation of process 1 is 2"},
		{name: "Jepsen: a drain with an unknown result",
			says: "a drain is checked as concurrent dequeues",
			file: lines("0 invoke enqueue 7", "0 ok enqueue 7", "1 invoke drain nil",
				"1 info drain :timed-out"),
			want: "0 invoke enqueue 7\n0 ok enqueue 7\n1 invoke dequeue null\n" +
				"1 info dequeue\n"},
		{name: "Jepsen: a drain with an unknown result, after a dequeue found the queue empty",
			says: "a drain is checked as concurrent dequeues",
			file: lines("0 invoke dequeue nil", "0 ok dequeue nil", "0 invoke enqueue 7", "0 ok enqueue 7",
				"0 invoke enqueue 8", "0 ok enqueue 8", "1 invoke drain nil", "1 info drain :timed-out"),
			want: "0 invoke dequeue null\n0 ok dequeue null\n" +
				"0 invoke enqueue 7\n0 ok enqueue 7\n0 invoke enqueue 8\n0 ok enqueue 8\n" +
				"1 invoke dequeue null\n2 invoke dequeue null\n1 info dequeue\n2 info dequeue\n"},
		{name: "Jepsen: transactions that are called reads and writes",
			file: lines("0 invoke write [[:w 4 1]]", "0 ok write [[:w 4 1]]", "1 invoke read [[:r 4 nil]]",
				"1 ok read [[:r 4 1]]"),
			want: `0 invoke txn [[":w",4,1]]` + "\n" + `0 ok txn [[":w",4,1]]` + "\n" +
				`1 invoke txn [[":r",4,null]]` + "\n" + `1 ok txn [[":r",4,1]]` + "\n"},
		{name: "Knossos: transactions whose steps have long names",
			file: lines("0 invoke txn [[:write :x 1] [:read :y nil]]",
				"0 ok txn [[:write :x 1] [:read :y 0]]"),
			want: `0 invoke txn [[":w",":x",1],[":r",":y",null]]` + "\n" +
				`0 ok txn [[":w",":x",1],[":r",":y",0]]` + "\n"},
		{name: "Jepsen: transactions on groups of registers",
			file: lines("0 invoke write [9 [[:w 4 1]]]", "0 ok write [9 [[:w 4 1]]]"),
			want: `0 invoke txn 9: [[":w","9/4",1]]` + "\n" + `0 ok txn 9: [[":w","9/4",1]]` + "\n"},
		{name: "Jepsen: writes, and reads of all that was written",
			file: lines("0 invoke write 4", "0 ok write 4", "1 invoke read nil", "1 ok read #{4}"),
			want: "0 invoke add 4\n0 ok add 4\n1 invoke read null\n1 ok read [4]\n",
			says: "each write is checked as an add to a set"},
		{name: "Jepsen: a function that no model has",
			file: lines("0 invoke subscribe nil", "0 ok subscribe 17"),
			want: "0 invoke subscribe 17\n0 ok subscribe 17\n",
			says: `doubt true true line 1: the function "subscribe" is not known; --map 'read=`},
		{name: "Jepsen: unique ids",
			file: lines("0 invoke generate nil", "0 ok generate 17"),
			want: "0 invoke generate null\n0 ok generate 17\n"},
		{name: "Maelstrom: final reads",
			file: `{:process 0 :type :invoke :f :add :value 3} {:process 0 :type :ok :f :add :value 3}
{:process 1 :type :invoke :f :read} {:process 1 :type :ok :f :read :value 0}
{:process 1 :type :invoke :f :read :final? true} {:process 1 :type :ok :f :read :value 3 :final? true}`,
			want: "0 invoke add 3\n0 ok add 3\n1 invoke read null\n1 ok read 0\n1 invoke read null\n" +
				"1 ok read 3\n"},
		{name: "etcd: a field of a later release",
			file: `{"ClientId":1,"Input":{"Type":"range","Range":{"Start":"a","Downwards":true}},"Call":1,
"Output":{"Range":{"KVs":[]}},"Return":2}`,
			want: `1 invoke etcd {"Range":{"Downwards":true,"Start":"a"},"Type":"range"}` + "\n" +
				`1 ok etcd {"Range":{}}` + "\n",
			says: `doubt true true line 1: the field "Downwards" of an etcd request is not known`},
		{name: "dragonboat: a list of operations, of which the last has not ended",
			file: "[{:process 15, :type :invoke, :f :read, :value nil}\n" +
				"{:process 0, :type :invoke, :f :write, :value 1}\n" +
				"{:process 15, :type :ok, :f :read, :value nil}\n" +
				"{:process 0, :type :ok, :f :write, :value 1}\n" +
				"{:process 7, :type :invoke, :f :write, :value 2}]\n",
			want: "15 invoke read null\n0 invoke write 1\n15 ok read null\n0 ok write 1\n" +
				"7 invoke write 2\n"},
		{name: "operations in an object with other things",
			file: `{"seed": 7, "took": 1.5, "ops": [{"process":0,"type":"invoke","f":"write","value":1},
{"process":0,"type":"ok","f":"write","value":1}], "summary": {"ok": true}}`,
			want: "0 invoke write 1\n0 ok write 1\n"},
		{name: "several operations in each line, beside other fields",
			file: `{"ops":[{"op":"put","value":1,"start":1,"end":2}],"batch":1}
{"ops":[{"op":"get","value":1,"start":3,"end":4},{"op":"put","value":2,"start":5,"end":6}],"batch":2}`,
			want: "0 invoke put 1\n0 ok put null\n0 invoke get null\n0 ok get 1\n0 invoke put 2\n0 ok put " +
				"null\n"},
		{name: "operations within the entries of a log",
			file: `{"level":"INFO","fields":{"message":"op","phase":"invoke","op":"put","value":1,"client":1}}
{"level":"INFO","fields":{"message":"op","phase":"ok","op":"put","value":1,"client":1}}`,
			want: "1 invoke put 1\n1 ok put null\n", says: "the meaning of .fields.message is not known"},
		{name: "the outer fields of a span are those of its format",
			file: `{"spanId":"a7","flags":1,"name":"put","start":1,"end":2,"attributes":[{"key":"value","value":1}]}`,
			want: "0 invoke put 1\n0 ok put null\n"},
		{name: "the attributes of a span are the user's",
			file: `{"spanId":"a7","name":"put","start":1,"end":2,"tags":[{"key":"value","value":1},{"key":"nx","value":1}]}`,
			want: "0 invoke put 1\n0 ok put null\n", says: "the meaning of .tags.nx is not known"},
		{name: "Jepsen: an object beside an unknown function",
			file: `{:process 1 :type :invoke :f :swim :value 1 :ext {:type :ok :process 7}}`,
			want: "1 invoke swim 1\n", says: `the function "swim" is not known`},
		{name: "porcupine: events with other names",
			file: `[{"clientId":4,"kind":"call","value":{"op":"put","key":"x","value":"a"},"id":0},
{"clientId":4,"kind":"return","value":{},"id":0}]`,
			want: "4 invoke put x: \"a\"\n4 ok put x: null\n"},
		{name: "what Python prints",
			says: "fields that vary and were not used: .ok",
			file: `{'process': 0, 'type': 'invoke', 'f': 'write', 'value': 'it\'s "None"', 'ok': True}
{'process': 0, 'type': 'ok', 'f': 'write', 'value': "it's \"None\""}
{'process': 0, 'type': 'invoke', 'f': 'read', 'value': None}`,
			want: `0 invoke write "it's \"None\""` + "\n" + `0 ok write "it's \"None\""` + "\n" +
				"0 invoke read null\n"},
		{name: "a table of PostgreSQL, which has nothing at first",
			file: "process\ttype\tf\tvalue\n0\tinvoke\tread\t\\N\n0\tok\tread\t\\N\n",
			want: "0 invoke read null\n0 ok read null\n"},
		{name: "a log of name=value, with other lines between",
			file: `time=10:00:00 level=info msg="listening on :80"
time=10:00:01 level=info msg="no. \"3\"" op=put key=x value=1 client=7 start=1 end=2 status=ok
time=10:00:02 level=info msg="done" op=get key=x value="a b" client=7 start=3 end=4 status=ok`,
			want: "7 invoke put x: 1\n7 ok put x: null\n7 invoke get x: null\n7 ok get x: \"a b\"\n",
			says: "skipped 1 record without an operation"},
		{name: "a type that is in no table",
			file: lines("3 invoke write 1", "3 weird write 1"),
			want: "3 invoke write 1\n3 info write 1 (weird)\n",
			says: `question line 2: it is not known whether operations with .type=="weird"`},
		{name: "numbers that were read as texts",
			file: `{"process":0,"type":"invoke","f":"write","value":5}
{"process":0,"type":"ok","f":"write","value":5}
{"process":0,"type":"invoke","f":"read"}
{"process":0,"type":"ok","f":"read","value":"5"}`,
			want: "0 invoke write 5\n0 ok write 5\n0 invoke read null\n0 ok read 5\n",
			says: "strings of digits count as numbers"},
		{name: "numbers that were read as fractions",
			file: lines("0 invoke write 5", "0 ok write 5", "0 invoke read nil", "0 ok read 5.0"),
			want: "0 invoke write 5\n0 ok write 5\n0 invoke read null\n0 ok read 5\n"},
		{name: "answers of another kind than what was written",
			file: lines("0 invoke write 5", "0 ok write 5", "0 invoke read nil", "0 ok read {:data 5}"),
			want: "0 invoke write 5\n0 ok write 5\n0 invoke read null\n0 ok read {\"data\":5}\n",
			says: "the written values are numbers, but the read values are other values"},

		{name: "MIT's lab: writes that name the version that they replace",
			says: "is checked as a cas",
			file: `{"ClientId":4,"Input":{"Op":1,"Key":"k","Value":"a","Version":0},"Call":1,
"Output":{"Value":"","Version":0,"Err":"OK"},"Return":2}
{"ClientId":5,"Input":{"Op":1,"Key":"k","Value":"b","Version":1},"Call":3,
"Output":{"Value":"","Version":0,"Err":"ErrMaybe"},"Return":4}
{"ClientId":4,"Input":{"Op":1,"Key":"k","Value":"c","Version":1},"Call":5,
"Output":{"Value":"","Version":0,"Err":"ErrVersion"},"Return":6}
{"ClientId":4,"Input":{"Op":0,"Key":"k","Value":"","Version":0},"Call":7,
"Output":{"Value":"b","Version":2,"Err":"OK"},"Return":8}
{"ClientId":4,"Input":{"Op":0,"Key":"z","Value":"","Version":0},"Call":9,
"Output":{"Value":"","Version":0,"Err":"ErrNoKey"},"Return":10}`,
			want: `4 invoke cas k: [null,{"value":"a","version":1}]
4 ok cas k: {"swapped":true}
5 invoke cas k: [{"value":"a","version":1},{"value":"b","version":2}]
5 info cas k: (ErrMaybe)
4 invoke cas k: [{"value":"a","version":1},{"value":"c","version":2}]
4 ok cas k: {"swapped":false}
4 invoke get k: null
4 ok get k: {"value":"b","version":2}
4 invoke get z: null
4 ok get z: null
`},
		{name: "porcupine: events",
			file: `[{"ClientId":2,"Kind":false,"Value":{"Op":"put","Key":"k","Value":"a"},"Id":0},
{"ClientId":3,"Kind":false,"Value":{"Op":"get","Key":"k"},"Id":1},
{"ClientId":3,"Kind":true,"Value":{"Value":"a"},"Id":1},
{"ClientId":2,"Kind":true,"Value":{},"Id":0}]`,
			want: "2 invoke put k: \"a\"\n3 invoke get k: null\n3 ok get k: \"a\"\n2 ok put k: null\n"},
		{name: "porcupine: the page that it draws",
			file: `<title>Porcupine</title>
const data = {"Partitions":[{"History":[{"ClientId":1,"Start":0,"OriginalStart":"17","End":200,
"Description":"put('x', 'a')"},
{"ClientId":2,"Start":300,"OriginalStart":"17","End":400,"Description":"get('x') -> 'a'"}]}]}`,
			want: "1 invoke put x: \"a\"\n1 ok put x: null\n2 invoke get x: null\n2 ok get x: \"a\"\n"},
		{name: "replies with a word that is in no table",
			file: `{"Input":{"Op":"put","Key":"k","Value":"a"},"Call":1,"Output":{"Status":"great"},"Return":2}
{"Input":{"Op":"put","Key":"k","Value":"b"},"Call":3,"Output":{"Status":"awful"},"Return":4}`,
			want: "0 invoke put k: \"a\"\n0 info put k: (great)\n0 invoke put k: \"b\"\n" +
				"0 info put k: (awful)\n",
			says: `question line 1: it is not known whether operations with .Output.Status=="great" or `},
		{name: "a word that comes with an answer says that all is well",
			file: `{"Input":{"Op":"put","Key":"k","Value":"a"},"Call":1,"Output":{"Code":0},"Return":2}
{"Input":{"Op":"get","Key":"k"},"Call":3,"Output":{"Code":0,"Value":"a"},"Return":4}`,
			want: "0 invoke put k: \"a\"\n0 ok put k: null\n0 invoke get k: null\n0 ok get k: \"a\"\n"},
		{name: "numbers for true and false",
			file: `{"op":"put","value":1,"ok":1.0,"start":1,"end":2} {"op":"cas","old":1,"new":2,"ok":0,
"start":3,"end":4}`,
			want: "0 invoke put 1\n0 ok put null\n0 invoke cas [1,2]\n0 ok cas {\"swapped\":false}\n"},
		{name: "a cas that was not ok because of a timeout, which may have happened",
			file: `{"op":"cas","old":1,"new":2,"ok":false,"error":"timeout","start":3,"end":4}`,
			want: "0 invoke cas [1,2]\n0 info cas (timeout)\n"},
		{name: "a read that was not ok, with a value that a program had left there",
			file: `{"op":"put","value":5,"ok":true,"start":1,"end":2} {"op":"get","value":5,"ok":false,"start":3,"end":4}
{"op":"get","value":null,"ok":false,"start":5,"end":6}`,
			want: "0 invoke put 5\n0 ok put null\n0 invoke get null\n0 info get\n0 invoke get null\n0 " +
				"info get\n",
			says: "question line 1: it is not known whether operations with .ok==false"},
		{name: "a read that was not ok may have found nothing, or failed",
			file: `{"Input":{"Op":"put","Key":"k","Value":"a"},"Call":1,"Output":{"Ok":true},"Return":2}
{"Input":{"Op":"get","Key":"k"},"Call":3,"Output":{"Ok":false,"Value":""},"Return":4}`,
			want: "0 invoke put k: \"a\"\n0 ok put k: null\n0 invoke get k: null\n0 info get k:\n",
			says: "question line 2: it is not known whether operations with .Output.Ok==false"},
		{name: "a field that may name the object",
			file: `{"op":"write","table":"a","value":1,"start":1,"end":2}
{"op":"write","table":"b","value":2,"start":3,"end":4}
{"op":"read","table":"a","value":1,"start":5,"end":6}
{"op":"read","table":"b","value":2,"start":7,"end":8}`,
			want: "0 invoke write 1\n0 ok write null\n0 invoke write 2\n0 ok write null\n" +
				"0 invoke read null\n0 ok read 1\n0 invoke read null\n0 ok read 2\n",
			says: `it is not known whether .table is the key`},
		{name: "a URL, which names the object, whatever node was asked",
			file: `{"op":"write","url":"http://n1/a","value":1,"start":1,"end":2}
{"op":"read","url":"http://n2/a","value":1,"start":3,"end":4}
{"op":"read","url":"http://n3/a?quorum=1","value":1,"start":5,"end":6}
{"op":"write","url":"http://n1/b","value":2,"start":7,"end":8}`,
			want: "0 invoke write /a: 1\n0 ok write /a: null\n0 invoke read /a: null\n0 ok read /a: 1\n" +
				"0 invoke read /a: null\n0 ok read /a: 1\n0 invoke write /b: 2\n0 ok write /b: null\n"},
		{name: "a field that may name the object, and that the map does not mention",
			opts: Options{Map: "start=.a end=.b"},
			file: `{"op":"write","table":"a","value":1,"a":1,"b":2}
{"op":"write","table":"b","value":2,"a":3,"b":4}
{"op":"read","table":"a","value":1,"a":5,"b":6}
{"op":"read","table":"b","value":2,"a":7,"b":8}`,
			want: "0 invoke write 1\n0 ok write null\n0 invoke write 2\n0 ok write null\n" +
				"0 invoke read null\n0 ok read 1\n0 invoke read null\n0 ok read 2\n",
			says: `it is not known whether .table is the key`},
		{name: "a begin and a duration, which is longer by the last digits of both",
			file: "started_at,elapsed_ms,op,client\n10:00:00.000,9,delete,1\n10:00:00.010,9,delete,2\n" +
				"10:00:00.011,9,delete,3\n10:00:00.012,,delete,4\n",
			want: "1 invoke delete null\n2 invoke delete null\n3 invoke delete null\n1 ok delete null\n" +
				"4 invoke delete null\n2 ok delete null\n3 ok delete null\n"},
		{name: "an end and a duration", opts: Options{Map: "end=.ts duration=.took"},
			file: `ts=10:00:00.100 op=delete client=1 took=50ms
ts=10:00:00.200 op=delete client=2 took=160.5ms`,
			want: "2 invoke delete null\n1 invoke delete null\n1 ok delete null\n2 ok delete null\n"},
		{name: "a log with the time of each line, which is written when an operation has ended",
			file: `{"time":"2026-01-02T10:00:00.5Z","level":"INFO","op":"delete","client":1,"took":"100ms"}
{"time":"2026-01-02T10:00:00.6Z","level":"INFO","op":"delete","client":2,"took":"500ms"}
{"time":"2026-01-02T10:00:00.7Z","level":"INFO","op":"delete","client":1,"took":"50ms"}`,
			want: "2 invoke delete null\n1 invoke delete null\n1 ok delete null\n1 invoke delete null\n" +
				"2 ok delete null\n1 ok delete null\n"},
		{name: "a time and a duration: the lines are in the order of the ends",
			file: "timestamp,latency,op,client\n10:00:00.200,100ms,delete,1\n10:00:00.100,500ms,delete,2\n" +
				"10:00:00.700,100ms,delete,1\n",
			want: "2 invoke delete null\n1 invoke delete null\n1 ok delete null\n2 ok delete null\n" +
				"1 invoke delete null\n1 ok delete null\n"},
		{name: "the mapped start time may be the end time", opts: Options{Map: "start=.ts"},
			file: "ts=10:00:00.100 op=delete client=1 took=50ms\nts=10:00:00.200 op=delete client=2 " +
				"took=160ms\n" +
				"ts=10:00:00.300 op=delete client=1 took=10ms\n",
			want: "1 invoke delete null\n1 ok delete null\n2 invoke delete null\n1 invoke delete null\n" +
				"1 ok delete null\n2 ok delete null\n",
			says: "question line 1: it is not clear whether .ts is the start or the end of an operation"},
		{name: "a duration with an unknown unit",
			file: "start,took,op\n10:00:01,12,delete", want: "0 invoke delete null\n0 ok delete null\n",
			says: `question line 2: the unit of .took is not known; --map 'duration="\(.took)s"'`},
		{name: "a duration without an end, where others have one: it has not ended",
			says: "fields that vary and were not used: .latency",
			file: `{"op":"delete","client":1,"start":"10:00:00","latency":"5ms"}
{"op":"delete","client":2,"start":"10:00:01","end":"10:00:02","latency":"1s"}`,
			want: "1 invoke delete null\n2 invoke delete null\n2 ok delete null\n"},
		{name: "a lock that was refused in a word",
			file: `{"op":"lock","client":1,"result":"granted","start":1,"end":2}
{"op":"lock","client":2,"result":"denied","start":3,"end":4}`,
			want: "1 invoke lock null\n1 ok lock null\n2 invoke lock null\n2 fail lock (denied)\n"},
		{name: "the answer to a lock is a word that is in no table",
			file: `{"op":"lock","result":"perhaps","start":1,"end":2}`,
			want: "0 invoke lock null\n0 info lock\n",
			says: `question line 1: it is not known whether operations with .result=="perhaps"`},
		{name: "a write that answers with its value",
			file: `{"Input":{"Op":"write","Value":"a"},"Call":1,"Output":{"Value":"a"},"Return":2}`,
			want: "0 invoke write \"a\"\n0 ok write null\n"},
		{name: "a read that may be stale",
			file: `{"op":"read","value":1,"mode":"stale","start":1,"end":2}`,
			want: "0 invoke read null\n0 ok read 1\n",
			says: `doubt false true line 1: the field "mode" is "stale", so the result may be stale; ` +
				`--map 'ignore=.mode=="stale"'`},
		{name: "a read that need not be linearizable, in Jepsen's words",
			file: "{:process 0 :type :invoke :f :read :linearizable false}",
			want: "0 invoke read null\n", says: `doubt false true line 1: the field "linearizable" is false`},
		{name: "a value that expires",
			file: `{"op":"write","value":1,"ttl_s":5,"start":1,"end":2}
{"op":"write","value":2,"ttl_s":0,"start":3,"end":4}`,
			want: "0 invoke write 1\n0 ok write null\n0 invoke write 2\n0 ok write null\n",
			says: `doubt false true line 1: the field "ttl_s" suggests an expiry`},
		{name: "a table with seconds", opts: Options{Map: `absent=.status=="none here"`},
			file: "client;op;key;value;status;start;end\n7;put;010;a b;ok;0.5;1\n7;get;010;a b;ok;1.5;2\n" +
				"8;get;8;;none here;3;4.25\n",
			want: "7 invoke put 010: \"a b\"\n7 ok put 010: null\n7 invoke get 010: null\n" +
				"7 ok get 010: \"a b\"\n8 invoke get 8: null\n8 ok get 8: null\n"},
		{name: "a value, and a result that says how it ended",
			file: `{"op":"write","key":"x","value":1,"result":"OK","start":1,"end":2}
{"op":"read","key":"x","value":1,"result":"OK","start":3,"end":4}
{"op":"read","key":"y","value":null,"result":"NOT_FOUND","start":5,"end":6}`,
			want: "0 invoke write x: 1\n0 ok write x: null\n0 invoke read x: null\n0 ok read x: 1\n" +
				"0 invoke read y: null\n0 ok read y: null\n"},
		{name: "objects with other names than request and reply",
			file: `{"Worker":3,"Op":{"Kind":"PUT","Key":"a","Val":"1"},"Result":{"OK":true},
"StartedAt":"2026-01-02T10:00:00.1Z","FinishedAt":"2026-01-02T10:00:00.2Z"}
{"Worker":3,"Op":{"Kind":"GET","Key":"a"},"Result":{"OK":true,"Val":"1"},
"StartedAt":"2026-01-02T10:00:00.3Z","FinishedAt":"2026-01-02T10:00:00.4Z"}`,
			want: "3 invoke put a: \"1\"\n3 ok put a: null\n3 invoke get a: null\n3 ok get a: \"1\"\n"},
		{name: "a function with its arguments, as Redis has it",
			file: "start,end,client,command,reply\n1,2,1,SET x 1,OK\n3,4,2,GET x,1\n5,6,2,GET y,(nil)\n",
			want: "1 invoke write x: 1\n1 ok write x: null\n2 invoke get x: null\n2 ok get x: 1\n" +
				"2 invoke get y: null\n2 ok get y: null\n"},
		{name: "a table below comments, with dates of Europe",
			says: "skipped 2 records without an operation",
			file: "# exported\n# by hand\nclient,op,value,start,end\n" +
				"1,read,5,01.03.2024 10:00:00.1,01.03.2024 10:00:00.2\n",
			want: "1 invoke read null\n1 ok read 5\n"},
		{name: "times in an object of their own, and requests by function as Rust has them",
			file: `{"worker":4,"input":{"Put":{"key":"a","value":1}},"output":"Ok","timing":{"t_start":1,"t_end":2}}
{"worker":4,"input":{"Get":{"key":"a"}},"output":{"Value":1},"timing":{"t_start":3,"t_end":4}}`,
			want: "4 invoke put a: 1\n4 ok put a: null\n4 invoke get a: null\n4 ok get a: 1\n"},
		{name: "what psql prints of a table",
			says: "skipped 1 record without an operation",
			file: " client | op   | value | start | end \n--------+------+-------+-------+-----\n" +
				"      1 | read |     5 |     1 |   2\n(1 row)\n",
			want: "1 invoke read null\n1 ok read 5\n"},
		{name: "increments that answer the sum",
			file: `{"conn":1,"cmd":"INCR","reply":3,"start":1,"end":2}
{"conn":1,"cmd":"GET","reply":"3","start":5,"end":6}`,
			want: "1 invoke increment null\n1 ok increment 3\n1 invoke get null\n1 ok get 3\n",
			says: "question line 1: it is not known whether 3 is the new sum"},
		{name: "increments that say by how much",
			file: `{"op":"incr","by":2,"start":1,"end":2} {"op":"incr","start":3,"end":4}
{"op":"get","value":3,"start":5,"end":6}`,
			want: "0 invoke increment 2\n0 ok increment null\n0 invoke increment null\n0 ok increment " +
				"null\n" +
				"0 invoke get null\n0 ok get 3\n"},
		{name: "increments by a field that is not known, and reads of the sum",
			file: `{"op":"incr","extra":2,"start":1,"end":2} {"op":"get","value":2,"start":3,"end":4}
{"op":"get","value":3,"start":5,"end":6}`,
			want: "0 invoke increment null\n0 ok increment null\n0 invoke get null\n0 ok get 2\n" +
				"0 invoke get null\n0 ok get 3\n",
			says: "doubt false true line 1: the amount of this counter change is not known"},
		{name: "transactions whose steps are objects",
			file: `{"ops":[{"op":"append","key":"x","val":1},{"op":"read","key":"x","val":[1]}],"start":1,"end":2}`,
			want: `0 invoke txn [["append","x",1],["r","x",[1]]]` + "\n" +
				`0 ok txn [["append","x",1],["r","x",[1]]]` + "\n"},
		{name: "columns, with rows in the order of their numbers",
			file: `{"op":{"0":"put","2":"get","10":"get"},"value":{"0":1,"2":1,"10":2},"start":{"0":1,"2":1,"10":1},
"end":{"0":2,"2":2,"10":2}}`,
			want: "0 invoke put 1\n1 invoke get null\n2 invoke get null\n0 ok put null\n1 ok get 1\n2 ok " +
				"get 2\n"},
		{name: "columns as lists, beside other things", opts: Options{Map: "value=.load"},
			file: `{"seed":3,"op":["put","get"],"load":[5,5],"start":[1,3],"end":[2,4]}`,
			want: "0 invoke put 5\n0 ok put null\n0 invoke get null\n0 ok get 5\n"},
		{name: "a table with semicolons, and commas in its numbers",
			file: "op;value;start;end\nput;5;0,5;1\nget;5;0,25;0,75\n",
			want: "0 invoke get null\n1 invoke put 5\n0 ok get 5\n1 ok put null\n"},
		{name: "lines that end with an object in JSON", opts: Options{Map: "end=.time"},
			file: "10:00:00.5 INFO\tdone\t{\"op\":\"put\", \"value\":5, \"took\":\"1ms\"}\n10:00:01 " +
				"INFO\tnode 3 leads\n" +
				"10:00:02.5 INFO\tdone\t{\"op\":\"get\", \"value\":5, \"took\":\"1ms\"}\n",
			want: "0 invoke put 5\n0 ok put null\n0 invoke get null\n0 ok get 5\n",
			says: "skipped 1 record without an operation"},
		{name: "lines of name=value without a function, which the map gives",
			opts: Options{Map: `end=.ts acquire=.msg=="got it" release=.msg=="gave it back"`},
			file: "ts=10:00:00.100 level=info msg=\"got it\" lock=a took=1ms\n" +
				"ts=10:00:00.200 level=info msg=\"gave it back\" lock=a took=1ms\n",
			want: "0 invoke acquire a: null\n0 ok acquire a: null\n0 invoke release a: null\n0 ok " +
				"release a: null\n",
			says: "the lock may be reentrant, and no field names the client"},
		{name: "a function with a word for how it ended, which is no key",
			file: `{"op":"lock acquired","client":1,"start":1,"end":2}`,
			want: "1 invoke lock acquired null\n1 ok lock acquired null\n",
			says: `the function "lock acquired" is not known`},
		{name: "a map that says that a response time is a duration",
			opts: Options{Map: "start=.at duration=.response_time_ms"},
			file: "at,response_time_ms,op\n10:00:00.100,5,delete\n10:00:00.200,5,delete\n",
			want: "0 invoke delete null\n0 ok delete null\n0 invoke delete null\n0 ok delete null\n"},
		{name: "names of several words, units that stand apart, and the new value of a write",
			file: "Client,Op,row_key,Old value,New value,Result,Start (s),end_s\n" +
				"1,write,,,5,OK,0.1,0.2\n1,read,,,,5,0.3,0.4\n1,cas,,5,6,not swapped,0.5,0.6\n" +
				"1,cas,,5,6,swapped,0.7,0.8\n",
			want: "1 invoke write 5\n1 ok write null\n1 invoke read null\n1 ok read 5\n" +
				"1 invoke cas [5,6]\n1 ok cas {\"swapped\":false}\n" +
				"1 invoke cas [5,6]\n1 ok cas {\"swapped\":true}\n"},
		{name: "a cas that ended with a word that is in no table",
			file: `{"op":"cas","old":1,"new":2,"result":"lost","start":1,"end":2}`,
			want: "0 invoke cas [1,2]\n0 info cas\n",
			says: `question line 1: it is not known whether operations with .result=="lost"`},
		{name: "two fields that can be the value",
			file: `{"op":"put","before_value":1,"payload":2,"start":1,"end":2}`,
			want: "0 invoke put null\n0 ok put null\n", says: "doubt true true line 1: the put has no " +
				"value"},
		{name: "results of Rust as JSON, of which the map takes a part",
			opts: Options{Map: "answer=.result.Ok"},
			file: `{"op":{"Put":{"key":"x","value":5}},"result":{"Ok":null},"start":1,"end":2}
{"op":{"Put":{"key":"x","value":6}},"result":{"Err":"Elapsed"},"start":3,"end":4}
{"op":{"Get":{"key":"x"}},"result":{"Ok":5},"start":5,"end":6}`,
			want: "0 invoke put x: 5\n0 ok put x: null\n0 invoke put x: 6\n0 info put x: (Elapsed)\n" +
				"0 invoke get x: null\n0 ok get x: 5\n"},
		{name: "an answer in an unrecognised field",
			file: `{"op":"get","strange":5,"start":1,"end":2}`,
			want: "0 invoke get null\n0 ok get null\n",
			says: "doubt true true line 1: no get has an answer; --map 'answer=.NAME'"},
		{name: "a cas whose new value is in an unrecognised field",
			file: `{"op":"cas","old":5,"strange":6,"ok":true,"start":1,"end":2}`,
			want: "0 invoke cas [5,null]\n0 ok cas {\"swapped\":true}\n",
			says: "doubt true true line 1: the cas has no new value; --map 'new=.NAME'"},
		{name: "reads that are ok and found nothing, beside an unrecognised field",
			file: `{"op":"get","value":null,"status":200,"found_it":5,"start":1,"end":2}
{"op":"get","value":null,"status":404,"start":3,"end":4}`,
			want: "0 invoke get null\n0 ok get null\n0 invoke get null\n0 ok get null\n",
			says: "doubt true true line 1: no get has an answer; --map 'answer=.NAME'"},
		{name: "an answer that is an object, of accounts",
			file: `{"op":"read","result":{"alice":5,"bob":7},"start":1,"end":2}`,
			want: "0 invoke read null\n0 ok read {\"alice\":5,\"bob\":7}\n"},
		{name: "a function that is in no table, in a field that the map names",
			opts: Options{Map: "f=.x start=.a end=.b"}, file: `{"x":"swim","a":1,"b":2}`,
			want: "0 invoke swim null\n0 ok swim null\n",
			says: `--map 'ignore=(.x)=="swim"' leaves it out`},
		{name: "a function that is in no table, in a field of any name",
			file: `{"Input":{"Kind":7,"Value":1},"Call":1,"Output":{"Ok":true},"Return":2}`,
			want: "0 invoke 7 1\n0 ok 7 1\n",
			says: `the function "7" is not known; --map 'read=.Input.Kind==7' if it reads`},
		{name: "a Python log",
			file: "10:00:00,323 INFO op=read key='x' value=1 time_start=0.1 time_end=0.2 who=3\n" +
				"10:00:00,323 INFO op=read key='y' value=None time_start=0.3 time_end=0.4 who=3\n",
			want: "3 invoke read x: null\n3 ok read x: 1\n3 invoke read y: null\n3 ok read y: null\n"},
		{name: "begins and ends with seconds", opts: Options{
			Map: `invoke=.phase=="start" ok=.phase=="end" time=.ts`},
			file: `{"op":"put","value":1,"phase":"start","ts":1.5} {"op":"put","value":1,"phase":"end","ts":2}`,
			want: "0 invoke put 1\n0 ok put null\n"},
		{name: "a log with a line for each end, with an error, an answer and the client in other fields",
			file: `{"ts":1,"phase":"start","op":"put","key":"x","value":1,"worker":"a"}
{"ts":2,"phase":"start","op":"get","key":"x","worker":"b"}
{"ts":2,"phase":"end","op":"put","key":"x","value":1,"worker":"a","err":"i/o timeout"}
{"ts":3,"phase":"end","op":"get","key":"x","result":5,"worker":"b"}`,
			want: "0 invoke put x: 1\n1 invoke get x: null\n0 info put x: (i/o timeout)\n1 ok get x: 5\n"},
		{name: "values of Jepsen's, in fields with other names",
			file: `{"type":"invoke","op":"write","value":["x",1],"client":4}
{"type":"ok","op":"write","value":["x",1],"client":4}
{"type":"invoke","op":"read","value":["x",null],"client":4}
{"type":"ok","op":"read","value":["x",1],"client":4}`,
			want: "4 invoke write x: 1\n4 ok write x: 1\n4 invoke read x: null\n4 ok read x: 1\n"},
		{name: "a log with a line for each end, and a map that names the answer",
			opts: Options{Map: `time=.at invoke=.is=="sent" ok=.is=="back" answer=.got.it`},
			file: `{"at":1,"is":"sent","op":"get"} {"at":2,"is":"back","op":"get","got":{"it":5}}`,
			want: "0 invoke get null\n0 ok get 5\n"},
		{name: "a log with a line for each end, where requests have numbers and overlap",
			file: `{"event":"begin","id":7,"op":"get"} {"event":"begin","id":8,"op":"get"}
{"event":"end","id":7,"result":1} {"event":"end","id":8,"result":2}`,
			want: "0 invoke get null\n1 invoke get null\n0 ok get 1\n1 ok get 2\n"},
		{name: "the map names the answer, and another field says how it ended",
			opts: Options{Map: "answer=.got"},
			file: `{"op":"read","got":5,"result":"timeout","start":1,"end":2}
{"op":"read","got":5,"result":"ok","start":3,"end":4}`,
			want: "0 invoke read null\n0 info read (timeout)\n0 invoke read null\n0 ok read 5\n"},
		{name: "the map names a function, and leaves the types of Jepsen's operations",
			says: `skipped 2 records matching the "ignore"`,
			opts: Options{Map: `read=.f=="strong-read" ignore=.f=="refresh"`},
			file: lines("0 invoke refresh nil", "0 ok refresh nil", "0 invoke strong-read nil",
				"0 ok strong-read 5"),
			want: "0 invoke read null\n0 ok read 5\n"},
		{name: "operations deep in a file, with attributes in lists and values with their types",
			file: `{"spans of":[{"by":{"n":1},"all":[{"name":"SET","kind":3,"startTimeUnixNano":"1",
"endTimeUnixNano":"2","attributes":[{"key":"db.key","value":{"stringValue":"x"}},
{"key":"db.value","value":{"intValue":"5"}}],"status":{}}]}, {"by":{"n":2},"all":[{"name":"GET",
"startTimeUnixNano":"3","endTimeUnixNano":"4",
"attributes":[{"key":"db.key","value":{"stringValue":"x"}}],"status":{"code":2,"message":"i/o timeout"}}]}]}`,
			want: "0 invoke write x: \"5\"\n0 ok write x: null\n0 invoke get x: null\n0 info get x: (2)\n",
			says: "no get has an answer"},
		{name: "requests and results as Rust prints them",
			file: `{"request":"Put { key: \"x\", value: 1 }","response":"Ok(())","start":1,"end":2}
{"request":"Get { key: \"x\" }","response":"Ok(Some(1))","start":3,"end":4}
{"request":"Get { key: \"y\" }","response":"Ok(None)","start":5,"end":6}
{"request":"Get { key: \"x\" }","response":"Err(Elapsed)","start":7,"end":8}`,
			want: "0 invoke put x: 1\n0 ok put x: null\n0 invoke get x: null\n0 ok get x: 1\n" +
				"0 invoke get y: null\n0 ok get y: null\n0 invoke get x: null\n0 info get x: (Elapsed)\n"},
		{name: "an argument and an answer in each line",
			file: "fn,in,out,t_call,t_ret\nW,5,0,1,2\nR,-1,5,3,4\n",
			want: "0 invoke write 5\n0 ok write null\n0 invoke read null\n0 ok read 5\n"},
		{name: "reads return written values in another encoding",
			file: "op,value,start,end\nput,a,1,2\nput,b,3,4\nget,YQ==,5,6\nget,Yg==,7,8\n",
			want: "0 invoke put \"a\"\n0 ok put null\n0 invoke put \"b\"\n0 ok put null\n" +
				"0 invoke get null\n0 ok get \"YQ==\"\n0 invoke get null\n0 ok get \"Yg==\"\n",
			says: `doubt false true line 4: the values that were read, such as "YQ==", were never written`},
		{name: "a table whose columns are aligned with spaces",
			file: "Test on Tuesday, by hand, with three nodes\n\nwho    op     value  start  end\n" +
				"---------------------------------\nanna   write  5      1      2\nben    read   -      3   " +
				"   4\n" +
				"anna   read   5      3      5\n",
			want: "0 invoke write 5\n0 ok write null\n1 invoke read null\n0 invoke read null\n" +
				"1 ok read null\n0 ok read 5\n"},
		{name: "lines of text that the map takes apart",
			says: "selects nothing: line 2",
			opts: Options{Map: `fields=(.line | capture("^(?<time>\\S+) .*(?<phase>start|done) (?<op>\\w+) ` +
				`(?<key>\\w+)(=(?<value>\\d+))?(: (?<result>.*))?"))`},
			file: "10:00:00,001 INFO start PUT x=5\n10:00:00,002 INFO elected node 3\n" +
				"10:00:00,003 INFO done PUT x=5: OK\n10:00:00,004 INFO start GET x\n" +
				"10:00:00,005 INFO done GET x: 5\n",
			want: "0 invoke put x: 5\n0 ok put x: null\n0 invoke get x: null\n0 ok get x: 5\n"},
		{name: "rows whose columns have their names elsewhere", opts: Options{
			Map: "fields=(.rows[] | {op: .[0], value: .[1], start: .[2], end: .[3]})"},
			file: `{"names":["op","value","start","end"],"rows":[["put",5,1,2],["get",5,3,4]]}`,
			want: "0 invoke put 5\n0 ok put null\n0 invoke get null\n0 ok get 5\n"},
		{name: "documents that were found, with fields in several objects",
			says: "fields that vary and were not used: ._id",
			file: `{"took":3,"hits":{"total":2,"hits":[{"_id":"a","_source":{"event":{"action":"put","start":1,
"end":2},"kv":{"key":"x","value":5}}},{"_id":"b","_source":{
"event":{"action":"get","start":3,"end":4},"kv":{"key":"x","value":5}}}]}}`,
			want: "0 invoke put x: 5\n0 ok put x: null\n0 invoke get x: null\n0 ok get x: 5\n"},
		{name: "an item beside a value, which may name the object",
			file: "op,item,value,start,end\nput,a,5,1,2\nput,b,6,3,4\nget,a,5,5,6\nget,b,6,7,8\n",
			want: "0 invoke put 5\n0 ok put null\n0 invoke put 6\n0 ok put null\n0 invoke get null\n" +
				"0 ok get 5\n0 invoke get null\n0 ok get 6\n", says: `it is not known whether .item is the key`},
		{name: "writes whose value is in an unrecognised field",
			file: "op,body,load,start,end\nput,,5,1,2\nget,5,,3,4\n",
			want: "0 invoke put null\n0 ok put null\n0 invoke get null\n0 ok get 5\n",
			says: "doubt true true line 2: the put has no value"},
		{name: "an unwritten word for null after a delete",
			file: "op,value,start,end\nwrite,5,1,2\ndelete,,3,4\nread,gone,5,6\nwrite,6,7,8\nread,6,9,10\n",
			want: "0 invoke write 5\n0 ok write null\n0 invoke delete null\n0 ok delete null\n" +
				"0 invoke read null\n0 ok read \"gone\"\n0 invoke write 6\n0 ok write null\n" +
				"0 invoke read null\n0 ok read 6\n", says: `it is not known whether operations with .value=="gone"`},
		{name: "the map says what is absent, and another field that a write timed out",
			opts: Options{Map: `absent=.value=="gone"`},
			file: "op,value,status,start,end\nput,5,timeout,1,2\nget,gone,ok,3,4\nget,5,ok,5,6\n",
			want: "0 invoke put 5\n0 info put (timeout)\n0 invoke get null\n0 ok get null\n" +
				"0 invoke get null\n0 ok get 5\n"},
		{name: "a Python table with a refused cas",
			file: "op,old,new,result,start,end\ncas,1,2,False,1,2\ncas,,3,True,3,4\n",
			want: "0 invoke cas [1,2]\n0 ok cas {\"swapped\":false}\n0 invoke cas [null,3]\n" +
				"0 ok cas {\"swapped\":true}\n"},
		{name: "the map says that the value is the answer", opts: Options{Map: "answer=.value"},
			file: "op,value,start,end\nput,5,1,2\nget,,3,4\n",
			want: "0 invoke put 5\n0 ok put null\n0 invoke get null\n0 ok get null\n"},
		{name: "reads with unknown results", opts: Options{Map: "end=.ts"},
			file: "ts=10:00:00.100 took=1ms op=put value=5\nts=10:00:00.200 took=1ms op=get status=200\n",
			want: "0 invoke put 5\n0 ok put null\n0 invoke get null\n0 ok get null\n",
			says: "doubt true true line 2: no get has an answer"},
		{name: "a field that may say how an operation ended",
			file: "op,value,rc,start,end\nput,5,0,1,2\nput,6,7,3,4\nget,5,0,5,6\n",
			want: "0 invoke put 5\n0 ok put null\n0 invoke put 6\n0 ok put null\n0 invoke get null\n0 ok " +
				"get 5\n",
			says: "unknown=.rc>0"},
		{name: "a refused read has no result, whatever the word for it",
			file: "op,value,start,end,result\nput,5,1,2,ok\nget,5,3,4,ok\nget,,5,6,refused\n" +
				"get,,7,8,no leader\n",
			want: "0 invoke put 5\n0 ok put null\n0 invoke get null\n0 ok get 5\n0 invoke get null\n" +
				"0 fail get (refused)\n0 invoke get null\n0 info get\n",
			says: `question line 5: it is not known whether operations with .result=="no leader"`},
		{name: "the map says that a call that went well was refused",
			opts: Options{Map: `invoke=.is=="new" ok=.outcome=="Ok" refused=.did=="no"`},
			file: `{"is":"new","op":"cas","old":1,"new":2} {"is":"old","op":"cas","outcome":"Ok","did":"no"}`,
			want: "0 invoke cas [1,2]\n0 ok cas {\"swapped\":false}\n"},
		{name: "a Python log with objects and unrelated lines",
			file: "10:00:00,001 INFO [a] {'event': 'call', 'id': 1, 'op': 'write', 'value': 'it\\'s'}\n" +
				"10:00:00,002 INFO [b] {'event': 'elected', 'term': 3}\n" +
				"10:00:00,003 INFO [a] {'event': 'return', 'id': 1, 'result': True}\n",
			want: "0 invoke write \"it's\"\n0 ok write null\n",
			says: "skipped 1 record without an operation"},
		{name: "an end record with only a client and an outcome",
			file: `{"event":"request_sent","client":3,"op":"write","value":1}
{"event":"response_received","client":3} {"event":"request_sent","client":3,"op":"write","value":2}
{"event":"response_received","client":3,"status":"timeout"}`,
			want: "3 invoke write 1\n3 ok write null\n3 invoke write 2\n3 info write (timeout)\n"},
		{name: "calls of gRPC, with times in two units",
			file: `{"method":"/kv.v1.KV/Put","request":{"key":"x","value":"a"},"sent":{"seconds":1797796800,"nanos":5},
"received":{"seconds":1797796801},"code":"OK","response":{}}
{"method":"/kv.v1.KV/Get","request":{"key":"y"},"sent":{"seconds":"1797796801","nanos":7},
"received":{"seconds":"1797796802"},"code":"NotFound"}`,
			want: "0 invoke put x: \"a\"\n0 ok put x: null\n0 invoke get y: null\n0 ok get y: null\n"},
		{name: "a clock that begins again at midnight",
			file: "op,value,start,end\nput,5,23:59:59.9,00:00:00.1\nput,6,23:59:59.95,00:00:00.05\n" +
				"get,6,00:00:00.2,00:00:00.3\n",
			want: "0 invoke put 5\n1 invoke put 6\n1 ok put null\n0 ok put null\n0 invoke get null\n" +
				"0 ok get 6\n"},
		{name: "a function named after its answer, and an argument in several fields",
			file: `{"type":"balances","balances":{"a":5,"b":5},"start":1,"end":2}
{"type":"transfer","from":"a","to":"b","amount":2,"start":3,"end":4,"status":"committed"}`,
			want: "0 invoke read null\n0 ok read {\"a\":5,\"b\":5}\n" +
				`0 invoke transfer {"from":"a","to":"b","amount":2}` + "\n" +
				`0 ok transfer {"from":"a","to":"b","amount":2}` + "\n"},
		{name: "custom names",
			says: `skipped 1 record matching the "ignore" rule`,
			opts: Options{Map: `f=.what key=.where value=.load process=.who
# the clock counts in ticks
start=.from_tick end=.to_tick ok=.how == "done" unknown=(.how | startswith("late"))
ignore=.what=="ping"
write=.what=="save"`},
			file: `{"what":"save","where":"x","load":1,"who":3,"how":"done","from_tick":1,"to_tick":2}
{"what":"ping","who":3,"how":"done","from_tick":2,"to_tick":3}
{"what":"save","where":"x","load":2,"who":3,"how":"late by 3 s","from_tick":3,"to_tick":4}`,
			want: "3 invoke write x: 1\n3 ok write x: null\n3 invoke write x: 2\n3 info write x:\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := wantHistory(t, tc.file, tc.opts, tc.want)
			if got := remarks(r); !strings.Contains(got, tc.says) || tc.says == "" && got != "" &&
				!strings.HasPrefix(got, "named processes were numbered") {
				t.Errorf("got remarks %q, want %q", got, tc.says)
			}
		})
	}
}
