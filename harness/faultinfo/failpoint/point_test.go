package failpoint

import "testing"

func TestPatternDropsWhatDiffersBetweenRuns(t *testing.T) {
	for file, want := range map[string]string{
		"":               ".",
		"...":            "...",
		"member/snap/db": "member/snap/db",
		"wal/0000000000000001-00000000000a3f2c.wal": "wal/*.wal",
		"db.tmp.2847561":         "db.tmp.*",
		"snap/tmp381":            "snap/tmp*",
		"MANIFEST-000004":        "MANIFEST-*",
		"version-2/currentEpoch": "version-*/currentEpoch",
		"vote.xKqZTb":            "vote.*",
		"vote.x7k2pq":            "vote.*",
		"part-3-fac":             "part-*",
		"3-data.db":              "*-data.db",
		"deadbeef.sst":           "*.sst",
		"1b4e28ba-face-41d2-beef-0016d3cca427/meta": "*/meta",
		"rabbit@n2/log,old:\x1b":                    "rabbit_n*/log_old_",
	} {
		if got := Pattern(file); got != want || Pattern(got) != got {
			t.Errorf("%q: got %q and then %q, want %q", file, got, Pattern(got), want)
		}
	}
}

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"sync ./wal/17.log": "sync wal/*.log", "sync .": "sync .",
		"sync": "", "read wal": "", "write /data/wal": "",
	} {
		if got, err := Parse(text); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}
