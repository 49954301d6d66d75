package run

import (
	"fmt"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/report/runreport"
)

// reportCase is a history with its verdict, and a phrase that its notes or its report must have.
type reportCase struct {
	name, text string
	how        CheckOptions
	want       check.Validity
	says       string
}

func expectReports(t *testing.T, cases []reportCase) {
	t.Helper()
	for _, tc := range cases {
		t.Run(tc.name, func(t *testing.T) {
			j := checkText(t, tc.text, tc.how)
			var out strings.Builder
			fmt.Fprintln(&out, j.Notes)
			if err := j.Report().WriteText(&out, runreport.Options{All: true, Timeline: true}); err != nil {
				t.Fatal(err)
			}
			t.Log(out.String())
			if j.Verdict.Validity != tc.want {
				t.Errorf("got %v, want %v", j.Verdict.Validity, tc.want)
			}
			if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), tc.says) {
				t.Errorf("the report does not say %q", tc.says)
			}
		})
	}
}

// unanswered makes the failed operations of a history from [jepsen] end without a response.
func unanswered(text string) string { return strings.ReplaceAll(text, ":fail", ":info") }

// finalRead returns a read by process 7 that is marked as final.
func finalRead(answer string) string {
	return "{:process 7 :type :invoke :f :read :value nil :final? true}\n" +
		"{:process 7 :type :ok :f :read :value " + answer + " :final? true}\n"
}

func TestGuessesAreNamed(t *testing.T) {
	const valid, invalid, unknown = check.Valid, check.Invalid, check.Unknown
	const transfer = "transfer {:from 0 :to 1 :amount 2}"
	const log = "client,op,value,ts,took_ms\n1,put,7,1.101,5\n1,put,8,2.101,5\n2,get,7,2.401,900\n"
	expectReports(t, []reportCase{
		{"a failed cas has the initial value", jepsen("cas [1 4] !\nread nil -> 4"), CheckOptions{},
			unknown, "--initial '4'"},
		{"a refused cas has it", jepsen("cas [1 4] !\nread nil -> 4"),
			CheckOptions{FailedCASIsMismatch: true},
			unknown, "--initial '4'"},
		{"a cas without an answer has it", unanswered(jepsen("cas [1 4] !\n1:read nil -> 4")),
			CheckOptions{},
			unknown, "--initial '4'"},
		{"a failed write of one key has it",
			jepsen("write [1 4] !\nread [1 nil] -> [1 4]\nwrite [2 5]\nread [2 nil] -> [2 5]"),
			CheckOptions{},
			unknown, `--initial '{"1":4}'`},
		{"a failed transaction has it", jepsen("txn [[:w 1 0]] !\ntxn [[:r 1 nil]] -> [[:r 1 0]]"),
			CheckOptions{}, unknown, "--initial '0'"},
		{"a transaction writes it again", jepsen("txn [[:r 1 nil] [:w 1 7]] -> [[:r 1 7] [:w 1 7]]"),
			CheckOptions{}, unknown, `--initial '{"1":7}'`},
		{"a read contradicts the guess",
			jepsen("txn [[:r 1 nil]] -> [[:r 1 [5]]]\ntxn [[:r 1 nil]]\ntxn [[:append 1 5]]"),
			CheckOptions{}, invalid, "G1c-realtime"},
		{"zero is also written",
			unanswered(jepsen("1:write 0 !\nread nil -> 0\nwrite 1\nread nil -> 0")), CheckOptions{},
			unknown, "--initial '0'"},
		{"a failed add hides the initial count", jepsen("add 90 !\nread nil -> 50"), CheckOptions{},
			unknown, "--initial '50'"},
		{"the flag settles the initial value", jepsen("write 4 !\nread nil -> 4"),
			CheckOptions{InitialValues: "null"},
			invalid, "Rejected write applied"},
		{"a proof assumes it", jepsen("write 1\nread nil -> 4"), CheckOptions{}, invalid,
			"value is a guess"},
		{"no initial value helps", jepsen("write 1\nwrite 4 !\nread nil -> 4"), CheckOptions{},
			invalid, "Rejected write applied"},
		{"the first read overlaps a transfer",
			"{:process 5 :type :invoke :f :read}\n" + jepsen(transfer) +
				"{:process 5 :type :ok :f :read :value [3 5]}\n" + jepsen("read nil -> [3 7]"), CheckOptions{},
			invalid, "total of 8, although another read returned 10"},
		{"all reads overlap a transfer", unanswered(jepsen("1:" + transfer +
			" !\nread nil -> [3 5]\nread nil -> [3 7]\nread nil -> [3 7]")), CheckOptions{},
			invalid, "total of 8, although another read returned 10"},
		{"money stays lost",
			jepsen("read nil -> [5 5]\n" + transfer + "\nread nil -> [3 5]\nread nil -> [3 5]"),
			CheckOptions{},
			invalid, "(2 findings)"},
		{"all reads agree", jepsen(transfer + "\nread nil -> [3 5]"), CheckOptions{},
			valid, "assumed to be 8 (set it with --initial"},
		{"the true sum is no read", jepsen(transfer), CheckOptions{InitialValues: "10"}, unknown,
			"no read of all"},
		{"a time may be a start or an end", log, CheckOptions{}, unknown, "--map 'end=.ts'"},
		{"it is said to be a start", log, CheckOptions{FieldMap: "start=.ts"}, invalid,
			"with --map 'end=.ts'"},
		{"it is said to be an end", log, CheckOptions{FieldMap: "end=.ts"}, valid,
			"changes with --map 'start=.ts'"},
	})
}

func TestFinalMarksDoNotWeakenACheck(t *testing.T) {
	const valid, invalid = check.Valid, check.Invalid
	strict := CheckOptions{Reads: sut.Linearizable}
	register := jepsen("write 5\nwrite 6\n1:read nil -> 5") + finalRead("6")
	set := jepsen("add 1\n1:read nil -> #{}") + finalRead("#{1}")
	expectReports(t, []reportCase{
		{"a register", register, CheckOptions{}, invalid, "pass --reads sequential."},
		{"a register with the flag", register, strict, invalid, "returned 5"},
		{"a set without flags", set, CheckOptions{}, valid, "final reads"},
		{"a set with a model", set, CheckOptions{Model: "set"}, invalid, "linearizab"},
		{"a set with the flag", set, strict, invalid, "linearizab"},
		{"the flag outweighs the model", set,
			CheckOptions{Model: "eventual-set", Reads: sut.Linearizable},
			invalid, "linearizab"},
		{"an eventual model sees all reads", jepsen("add 1\n1:read nil -> 9") + finalRead("1"),
			CheckOptions{InitialValues: "0"}, invalid, "could only total between 0"},
	})
}

func TestStaleReadsOfOtherTools(t *testing.T) {
	const valid, invalid, unknown = check.Valid, check.Invalid, check.Unknown
	sequential, eventual := CheckOptions{Reads: sut.Sequential}, CheckOptions{Reads: sut.Eventual}
	const writes = "write 5\nwrite 6\n"
	const late = "client,op,value,start_ms,end_ms\n1,put,5,1,2\n1,put,6,3,4\n2,get,5,9000,9001\n"
	behind, back := jepsen(writes+"1:read nil -> 5"), jepsen(writes+"1:read nil -> 6\n1:read nil -> 5")
	expectReports(t, []reportCase{
		{"the flag is suggested", behind, CheckOptions{}, invalid, "pass --reads sequential."},
		{"another client is behind", behind, sequential, valid, "1 of 1 reads were stale"},
		{"a client goes back", back, sequential, invalid, "missed the write of 6"},
		{"the value is written again later", back + jepsen("write 6"), sequential, invalid, "go back"},
		{"it may go back", back, eventual, valid, "no read is marked as final"},
		{"a failed cas keeps the connection", jepsen(writes + "cas [1 2] !\nread nil -> 5"), sequential,
			invalid, "go back"},
		{"a cas is never stale", jepsen(writes + "1:cas [5 7]"), eventual, invalid, "set from 5 to 7"},
		{"nobody wrote the value", jepsen(writes + "1:read nil -> nil\n1:read nil -> 9"), eventual,
			invalid, "no client ever wrote 9"},
		{"a stale initial value", jepsen(writes + "1:read nil -> 0\n1:read nil -> 6"), sequential,
			unknown, "--initial '0'"},
		{"no write is ever seen", jepsen(writes + "1:read nil -> nil"), eventual, unknown, "may be lost"},
		{"a final read is stale", behind + finalRead("5"), eventual, invalid, "! 7 read = 5"},
		{"final reads hide no others", back + finalRead("6"), sequential, invalid, "go back"},
		{"a late read may be final", late, eventual, unknown, "final=false"},
		{"it is final", late, CheckOptions{Reads: sut.Eventual, FieldMap: "final=.client==2"}, invalid,
			"! 2 get"},
		{"it is not", late, CheckOptions{Reads: sut.Eventual, FieldMap: "final=false"}, valid,
			"were stale"},
		{"clients are not known", table("op,value", "put,5", "put,6", "get,5"), sequential,
			unknown, "process=.NAME"},
		{"a set is behind", jepsen("add 1\n1:read nil -> #{}\n1:read nil -> #{1}"), sequential,
			valid, "1 of 2 reads were stale"},
		{"a set goes back", jepsen("add 1\nread nil -> #{}\nread nil -> #{1}"), sequential,
			invalid, "go back"},
		{"a set loses an element", jepsen("add 1\nadd 2") + finalRead("#{2}") + finalRead("#{1 2}"),
			eventual, invalid, "did not return element 1"},
		{"a counter is behind", jepsen("add 3\nadd -1\n1:read nil -> 3\n1:read nil -> 2"), sequential,
			valid, "2 reads"},
		{"a counter goes back", jepsen("add 3\nread nil -> 0\nread nil -> 3"), sequential,
			invalid, "at 3 or more"},
	})
}

func TestReportsShowWhatWasRecorded(t *testing.T) {
	const valid, invalid = check.Valid, check.Invalid
	drained := jepsen("enqueue 1\nenqueue 2\n1:drain nil -> [1 2 2]")
	timed := func(from int) string {
		return fmt.Sprintf("op,value,start_ms,end_ms\nput,1,%d,%d\n", from, from+2000)
	}
	expectReports(t, []reportCase{
		{"a drain in the table", drained, CheckOptions{}, invalid, "drain 1 0 0"},
		{"a drain in the finding", drained, CheckOptions{}, invalid, "! 1 drain = [1, 2, 2]"},
		{"reads that are not final", jepsen("add 1\nread nil -> #{}") + finalRead("#{1}"), CheckOptions{},
			valid, "read 2 0 0"},
		{"writes to a set", jepsen("write 1\nwrite 2\nread nil -> #{1}"), CheckOptions{},
			invalid, "> 0 write 2"},
		{"a refused cas", jepsen("write 1\ncas [2 3] !"), CheckOptions{FailedCASIsMismatch: true}, valid,
			"cas 0 1 0"},
		{"a duration beside a rounded time", "op,value,start,took_ms\nput,1,10:00:00,7\n", CheckOptions{},
			valid, "put 1 0 0 7"},
		{"a clock that began a little earlier", timed(30_000), CheckOptions{}, valid,
			"; 2.00 s in total"},
		{"a clock that began at boot", timed(9_000_000), CheckOptions{}, valid, "2.00 s, from 0.000 s"},
	})
}

func TestJepsenLogAsJSON(t *testing.T) {
	line := func(message string) string {
		return fmt.Sprintf(`{"logger_name":"jepsen.print","message":%q}`+"\n", message)
	}
	write := line("3\t:invoke\t:write\t8") + line("3\t:ok\t:write\t8")
	read := line("4\t:invoke\t:read\tnil") + line("4\t:ok\t:read\tnil")
	expectReports(t, []reportCase{
		{"a long setup", strings.Repeat(line("installing\nthe store"), 2000) + write + read,
			CheckOptions{},
			check.Invalid, "line 2004: 4 :ok :read nil"},
		{"text first", "WARNING: an option is deprecated\n" + write, CheckOptions{}, check.Valid,
			"write 1"},
		{"a last line is cut short", write + read[:len(read)-6], CheckOptions{}, check.Valid,
			"read 0 0 1"},
	})
}

func TestNoVerdictRestsOnAFieldThatWasPassedOver(t *testing.T) {
	const valid, invalid, unknown = check.Valid, check.Invalid, check.Unknown
	log := func(write, read string) string {
		return `{"op":"write","key":"x","value":1,"start":1,"end":2,"client":1` + write + "}\n" +
			`{"op":"read","key":"x","value":null,"start":3,"end":4,"client":1` + read + "}\n"
	}
	const seen = `{"op":"read","key":"x","value":1,"start":5,"end":6,"client":1}` + "\n"
	txn := func(answer string) string {
		return `{"process":0,"type":"invoke","f":"txn","txn":[["append","x",1]]}
			{"process":0,"type":"ok","f":"txn","txn":[["append","x",1]]}
			{"process":0,"type":"invoke","f":"txn","txn":[{"f":"r","key":"x"}]}
			{"process":0,"type":"ok","f":"txn"` + answer + "}\n"
	}
	edn := func(write, read string) string {
		return "{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1" +
			write + "}\n{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read" + read + "}\n"
	}
	expectReports(t, []reportCase{
		{"nothing is passed over", log("", "") + seen, CheckOptions{}, invalid, "Stale read"},
		{"the only write timed out", log(`,"saw":"request timed out"`, "") + seen, CheckOptions{}, unknown, ".saw"},
		{"a rollback", log(`,"tag":"ROLLBACK"`, "") + seen, CheckOptions{}, unknown, ".tag"},
		{"a nested failure", log(`,"reply":{"a":{"b":"aborted"}}`, "") + seen, CheckOptions{}, unknown, ".reply"},
		{"a field that the user dismisses", log(`,"saw":"timeout"`, "") + seen, CheckOptions{FieldMap: "unused=.saw"},
			invalid, "Stale read"},
		{"a timeout that may not matter", strings.Replace(log("", ""), "null", "1", 1) +
			`{"op":"write","key":"x","value":2,"start":7,"end":8,"client":1,"saw":"timeout"}`, CheckOptions{}, unknown,
			"unused=.saw"},
		{"a nested answer", log("", `,"body":{"kv":{"val":1}}`), CheckOptions{}, unknown, "answer=.body.kv.val"},
		{"Jepsen's ok with a timeout", edn(" :error :timeout", " :value nil"), CheckOptions{}, unknown,
			".error"},
		{"an answer beside Jepsen's value", edn("", " :saw 5"), CheckOptions{}, unknown, "answer=.saw"},
		{"a step with an unknown field", txn(`,"txn":[{"f":"r","key":"x","got":[9]}]`), CheckOptions{}, unknown,
			`"got"`},
		{"a transaction without its answer", txn(""), CheckOptions{}, unknown, "has no steps with the"},
		{"a field that all operations have", edn(" :zone 3", " :value nil :zone 3"), CheckOptions{},
			invalid,
			"Stale read"},
	})
}
