package cause

import "testing"

func TestMatchOfIdentities(t *testing.T) {
	const crash, nilPointer = "node crashed: ", "runtime error: nil pointer dereference"
	for _, c := range []struct {
		name, other string
		want        Match
	}{
		{"stale read", "stale read", Same},
		{"stale read", "lost update", Different},
		{"node crashed", crash + "cannot start; error: bad checksum", Covers},
		{crash + "cannot start", crash + "cannot start; error: bad checksum", Covers},
		{crash + "cannot start; error: bad checksum", crash + "cannot start; error: no space", Different},
		{crash + "cannot open the log", crash + "cannot open the log (offset #)", Reworded},
		{crash + "cannot open the first log", crash + "cannot open the log", Reworded},
		{crash + "cannot open the log", crash + "cannot open the snapshot", Different},
		{crash + nilPointer, crash + nilPointer + ", in wal.(*Log).replay", Reworded},
		{crash + nilPointer + ", in wal.Open", crash + nilPointer + ", in wal.Close", Different},
		{crash + "exit code 1: gap", crash + "exit code 1: gap in the log", Different},
		{crash + "the log failed", crash + "the snapshot of the log that n# sent has failed", Different},
		{"unavailable: a node knows no leader", "unavailable: no leader", Different},
	} {
		id, other := ParseID(c.name), ParseID(c.other)
		if got := id.Match(other); got != c.want || id.String() != c.name {
			t.Errorf("%q for %q: got %d, want %d", id, c.other, got, c.want)
		}
	}
}

func TestStableRefusals(t *testing.T) {
	for text, want := range map[string]string{
		`status 507: "{\"code\":7,\"error\":\"the disk is full\"}\n"`: "the disk is full",
		`status 429: "{\"message\":\"alpha is busy\"}"`:               "# is busy",
		`status 503: "leadership transfer in progress\n"`:             "leadership transfer in progress",
		`status 503: ""`: `status #: ""`,
		"put k12: rpc error: etcdserver: too many requests": "too many requests",
		"write k3: no lease: 17":                            "no lease: #",
	} {
		if got := StableRefusal(text, []string{"alpha"}); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
