package cause

import (
	"strings"
	"testing"
)

func TestStructuredLinesAreNamedWithTheirError(t *testing.T) {
	long := strings.Repeat("x", 170)
	for want, lines := range map[string][]string{
		"; error: read #: input/output error": {
			`{"msg":"cannot start","error":"read /data/snap/db: input/output error"}`,
			`{"err": "read data/wal/first.log: input/output error", "message": "cannot start"}`,
			`{"msg":"cannot start","err":{"type":"E","message":"read ./a: input/output error"}}`,
			`level=fatal msg="cannot start" err="read \"a b\": input/output error\nmain.run()"`,
			`{"msg":"cannot start","a":"` + long + long + `","error":"read /a: input/output error"}`,
			`msg="cannot start" a=` + long + ` err="read /a: input/output error"`},
		"; error: dial #: i/o timeout after #": {
			`msg="cannot start" error="dial 10.0.0.2:80: i/o timeout after 1.5s"`,
			`msg="cannot start" error="dial [fe80::a]:80: i/o timeout after 2s"`,
			`msg="cannot start" error="dial db.example:80: i/o timeout after 2s"`,
			`msg="cannot start" error="dial http://peer/raft: i/o timeout after 2s"`,
			`msg="cannot start" error="dial alpha: i/o timeout after 2s"`},
		"; error: EOF": {`msg="cannot start" err=EOF term=3`,
			`{"level":"error","fields":{"message":"cannot start","error":"EOF"}}`},
		"": {`msg="cannot start" err=<nil>`, `{"msg":"cannot start","error":null}`,
			`msg="cannot start" last_error="gone" hint="set err=ignore"`,
			`{"msg":"cannot start","error":"an earlier release cut this li`},
	} {
		for _, line := range lines {
			for _, text := range []string{line, Excerpt(line)} {
				got := Stable(text, "alpha")
				if got != "cannot start"+want || (Message{Pattern: got}).WithoutError() != "cannot start" {
					t.Errorf("%s: got %q, want %q", text, got, "cannot start"+want)
				}
			}
		}
	}
}
