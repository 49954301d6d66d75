package childcrash

import "testing"

var linesBySignal = map[string][]string{
	"SIGSEGV": {
		Crash{7, "a) b", "SIGSEGV"}.String(),
		`[25] LOG:  checkpointer process (PID 27) was terminated by signal 11: Segmentation fault`,
		`{"message":"background worker \"w\" (PID 9) was terminated by signal 11: Segmentation fault"}`,
		`14:36:56 UTC - mysqld got signal 11 ;`,
		`[alert] 1#1: worker process 8 exited on signal 11 (core dumped)`,
		`WARN exited: db (terminated by SIGSEGV (core dumped); not expected)`,
		`[WARNING] Worker with pid 8 was terminated due to signal 11`,
		`[ERROR] Worker (pid:8) was sent SIGSEGV!`,
		`db.service: Main process exited, code=dumped, status=11/SEGV`,
		`/start: line 4:    17 Segmentation fault      (core dumped) db`,
		`Segmentation fault`,
	},
	"SIGABRT": {
		`260101 10:00:00 [ERROR] /usr/sbin/mariadbd got signal 6 ;`,
		`s.sh: line 2: 17272 Aborted                 db`,
		`Aborted (core dumped)`,
	},
	"SIGFPE": {`s.sh: line 2: 17 Floating point exceptiondb`}, // bash pads to 24 columns
	"": {
		`LOG:  server process (PID 27) was terminated by signal 9: Killed`,
		`LOG:  startup process (PID 27) was terminated by signal 3: Quit`,
		`worker process 8 exited on signal 64`,
		`exited: db (terminated by SIGTERM; not expected)`,
		`db.service: Main process exited, code=exited, status=6/NOTCONFIGURED`,
		`s.sh: line 2: 17 Killed                  db`,
		`[Warning] Aborted connection 11 to db`,
		`installed a handler for signal 11 (Segmentation fault)`,
		`Aborted`, `11`, ``,
	},
}

func TestFind(t *testing.T) {
	for want, lines := range linesBySignal {
		for _, line := range lines {
			if got, _ := Find([]byte(line)); got != want {
				t.Errorf("%s: got %q, want %q", line, got, want)
			}
		}
	}
}

// A history keeps only the report, so the checker must find a signal in that.
func FuzzFind(f *testing.F) {
	for _, lines := range linesBySignal {
		for _, line := range lines {
			f.Add([]byte(line))
		}
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		signal, report := Find(line)
		if again, _ := Find(report); (again == "") != (signal == "") {
			t.Errorf("%q has the signal %q, but its report %q has %q", line, signal, report, again)
		}
	})
}
