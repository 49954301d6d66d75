package project_test

import (
	"go/ast"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// directWriters lists the files and directories whose code creates files or uses the standard
// streams by itself, under the reason why no secret gets out that way.
var directWriters = map[string]string{
	"it applies the filter of all output": `run/cli/output
		campaign/resultfiles/github.go cmd/raftcheck/program/program.go
		harness/store/run.go`,
	"it writes what the filter of the run has passed": `harness/history/recorder.go
		run/preserve.go run/secrets.go
		harness/cluster/internal/pod/log.go harness/cluster/internal/pod/set.go
		harness/cluster/docker/services.go harness/internal/crashphase/save.go`,
	"it writes no text of a real store": `harness/cluster/fake harness/cluster/local
		harness/cluster/attach/command.go harness/cluster/attach/journal_file.go
		harness/nodelog/logtimes linearizability/simulate
		internal/files/owned harness/store/runsdir internal/files/yamldoc/text.go
		internal/host/process harness/observe/coverage/files.go
		harness/finding/findingtest internal/testkit/sqltest`,
	"it writes sources, builds and their logs, or unpacks a run": `command/bisect
		dev/internal/overlay harness/store/pack.go`,
	"it saves the user's own file": `command/doctor/corrections.go`,
	"it runs inside the cluster": `node nemesis/agent harness/cluster/launcher
		harness/cluster/sandbox simulation cmd/raftcheck/program/hidden.go
		systems/described/internal/program/process.go`,
}

func TestNoOutputBypassesTheFilterOfSecrets(t *testing.T) {
	var allowed []string
	for _, paths := range directWriters {
		allowed = append(allowed, strings.Fields(paths)...)
	}
	direct := strings.Fields(`os.Create os.CreateTemp os.OpenFile os.WriteFile os.CopyFS os.Stdout
		os.Stderr fmt.Print fmt.Printf fmt.Println github.com/moby/sys/atomicwriter.WriteFile
		github.com/moby/sys/atomicwriter.New`)
	for _, s := range sources(t) {
		if len(s.files) == 0 || s.files[0].Name.Name == "main" {
			continue
		}
		s.selectors(func(sel *ast.SelectorExpr, imported string) {
			name := imported + "." + sel.Sel.Name
			file, _, _ := strings.Cut(filepath.ToSlash(s.at(sel)), ":")
			if slices.Contains(direct, name) &&
				!slices.ContainsFunc(allowed, func(path string) bool { return within(file, path) }) {
				t.Errorf("%s: %s bypasses the filter of secrets; use output.Write, store.Run.Write or the "+
					"command's streams, or add the file to directWriters", s.at(sel), name)
			}
		})
	}
}
