package program

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/suite"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

const (
	// pasteVariable turns on [printedCommands] in a raftcheck in virtual time, if it is not empty.
	pasteVariable = "CHECK_PRINTED_COMMANDS"
	// brokenCommandCode is the exit code of a raftcheck that has printed a broken command.
	brokenCommandCode = 99
)

// printedCommands checks that the commands in the output and the reports of this process can be
// pasted into a shell. A nil value checks nothing.
type printedCommands struct {
	began time.Time // by the real clock, which files have

	mu     sync.Mutex // guards output
	output bytes.Buffer
}

// watchCommands returns nil for arguments that print documentation, whose paths are only examples.
func watchCommands(args []string) *printedCommands {
	documents := func(arg string) bool {
		return slices.Contains([]string{"--help", "-h", "help", "man", "list", "schema", "init",
			"completion"}, arg)
	}
	_, err := exec.LookPath("bash")
	if os.Getenv(pasteVariable) == "" || err != nil || len(args) == 0 ||
		slices.ContainsFunc(args, documents) {
		return nil
	}
	return &printedCommands{began: time.Now()}
}

func (p *printedCommands) tee(w io.Writer) io.Writer {
	if p == nil {
		return w
	}
	return io.MultiWriter(w, p)
}

func (p *printedCommands) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.output.Write(b)
}

var (
	// commandPattern matches a command to the end of its line. Unlike a mention of a command in a
	// sentence, its first argument is a path, a quoted word or a flag.
	commandPattern = regexp.MustCompile(`(?m)raftcheck (replay|show|shrink|bisect|check|bundle|test|` +
		`suite close|suite|compare|explore) (\$?'|--seed|--out|[^\s,;]*/).*$`)
	// exampleHint matches the hint of a usage error, which shows an example.
	exampleHint = regexp.MustCompile(`(?m)^hint: raftcheck .*$`)
	jsonString  = regexp.MustCompile(`(?m)^ *"\w+": (".*"),?$`)
	// savedComment matches the command in a quoted regression file, which may have moved since.
	savedComment   = regexp.MustCompile(`(?m)^# raftcheck .*$`)
	htmlTag        = regexp.MustCompile(`<[^>]*>`)
	markdownEscape = regexp.MustCompile(`\\([[:punct:]])`)
)

// check returns an error for each broken command.
func (p *printedCommands) check(ctx context.Context) error {
	if p == nil {
		return nil
	}
	sources := map[string]string{}
	add := func(source, text string) {
		text = savedComment.ReplaceAllString(text, "")
		for _, command := range commandPattern.FindAllString(text, -1) {
			sources[command] = source
		}
	}
	add("the output", asRead(p.output.String()))
	errs := []error{filepath.WalkDir(".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || !slices.Contains([]string{".md", ".html", ".txt"}, filepath.Ext(path)) {
			return nil //nolint:nilerr // another command of a script may be removing files
		}
		if info, err := e.Info(); err == nil && info.ModTime().After(p.began) {
			raw, _ := os.ReadFile(path) // as above
			add(path, asDisplayed(path, string(raw)))
		}
		return nil
	})}
	for _, command := range collect.SortedKeys(sources) {
		if err := paste(ctx, command); err != nil {
			errs = append(errs, fmt.Errorf("broken command in %s: %s\n\t%w", sources[command], command,
				err))
		}
	}
	return errors.Join(errs...)
}

// asRead returns the text that a reader or a program gets from the output of a command.
func asRead(output string) string {
	if strings.Contains(output, "<!DOCTYPE html>") {
		return asDisplayed(store.ReportHTML, output)
	}
	output = exampleHint.ReplaceAllString(output, "")
	return jsonString.ReplaceAllStringFunc(output, func(line string) string {
		_ = json.Unmarshal([]byte(jsonString.FindStringSubmatch(line)[1]), &line) // or it is no JSON
		return line
	})
}

// asDisplayed returns the text that a reader copies from a report.
func asDisplayed(path, text string) string {
	switch filepath.Ext(path) {
	case ".html":
		return html.UnescapeString(htmlTag.ReplaceAllString(text, "\n"))
	case ".md":
		lines, isFenced := strings.Split(text, "\n"), false
		for i, line := range lines {
			if strings.HasPrefix(strings.TrimSpace(line), "```") {
				isFenced = !isFenced
			} else if !isFenced {
				line = html.UnescapeString(markdownEscape.ReplaceAllString(line, "$1"))
				lines[i] = strings.ReplaceAll(strings.Join(strings.Fields(line), " "), "`", "\n")
			}
		}
		return strings.Join(lines, "\n")
	}
	return text
}

// paste returns an error if a command would be refused. It starts no run.
func paste(ctx context.Context, command string) error {
	dir, err := os.MkdirTemp("", "paste")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }() // it is in the temporary directory
	sh := exec.Command("bash", "--posix", "-efc", `raftcheck() { printf '%s\0' "$@"; }; `+command)
	sh.Dir, sh.Env = dir, []string{"PATH=" + dir}
	out, err := sh.CombinedOutput()
	if err != nil {
		return fmt.Errorf("the shell says %q: %w", out, err)
	}
	cmd, args, err := newRoot().Find(strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"))
	if err == nil {
		err = cmd.ParseFlags(args)
	}
	if err != nil {
		return err
	}
	args = cmd.Flags().Args()
	if err := cmd.ValidateArgs(args); err != nil {
		return err
	}
	if cmd.Name() == "close" {
		return closeInCopy(dir, cmd, args)
	}
	return errors.Join(checkPaths(cmd, args), checkFailure(ctx, cmd, args))
}

// valueOf returns the value of a flag, or "" if the command lacks it.
func valueOf(cmd *cobra.Command, flag string) string {
	if f := cmd.Flag(flag); f != nil {
		return f.Value.String()
	}
	return ""
}

// checkPaths ignores builds, since a saved run may name a build that the user has since removed.
func checkPaths(cmd *cobra.Command, args []string) (err error) {
	for _, path := range append([]string{valueOf(cmd, "known"), valueOf(cmd, "plan")}, args...) {
		if _, missing := os.Stat(path); path != "" {
			err = errors.Join(err, missing)
		}
	}
	return err
}

func checkFailure(ctx context.Context, cmd *cobra.Command, args []string) error {
	opts := campaign.Options{Failure: cause.ParseID(valueOf(cmd, "failure"))}
	if opts.Failure.IsZero() {
		return nil
	}
	saved, err := store.Open("", args[0])
	if err != nil {
		return err
	}
	defer saved.Close()
	checked, err := run.Check(ctx, saved, run.CheckOptions{Timeout: time.Hour})
	if err == nil {
		_, err = opts.Follow(checked.History, *checked.Verdict, saved.FS())
	}
	return err
}

// closeInCopy runs suite close on a copy of the open failures in dir.
func closeInCopy(dir string, cmd *cobra.Command, args []string) error {
	open := os.DirFS(filepath.Join(valueOf(cmd, "out"), "open"))
	if err := os.CopyFS(filepath.Join(dir, "open"), open); err != nil {
		return err
	}
	return suite.Close(io.Discard, args[0], dir, args[1], valueOf(cmd, "reason"))
}

// awkwardName returns a name with characters that shells, Markdown, HTML and CI logs interpret.
func awkwardName(rng *rand.Rand) string {
	parts := []string{" ", "  ", "'", "`", "$x", "*", "_", "&", "<b>", ";", "|", "##", "(", "…", "!"}
	rng.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	return "a" + strings.Join(parts, "a") + "z"
}

func TestCommandsWithAwkwardNamesCanBePasted(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip(err)
	}
	rng, dir := rand.New(rand.NewPCG(1, 2)), t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	runs := awkwardName(rng) + `"\`
	raftcheck := func(code int, want string, args ...string) {
		t.Helper()
		cmd := virtualCommand(t, dir, append(args, "--runs-dir", runs)...)
		cmd.Env = append(cmd.Env, pasteVariable+"=1")
		out, _ := cmd.CombinedOutput() // the exit code is compared
		if got := cmd.ProcessState.ExitCode(); got != code || !strings.Contains(string(out), want) {
			t.Errorf("%q: exit code %d, want %d and %q:\n%s", args, got, code, want, out)
		}
	}
	file, known := awkwardName(rng)+".yaml", awkwardName(rng)+".yaml"
	const search = "runtime: fake\nsearch: {workload: register, time_limit: 2s, rate: 100, " +
		"nodes: 3, faults: [partition-halves], load: {keys: 2}, concurrency: 6}\n"
	write(file, search+fmt.Sprintf("systems: [{name: %q, system: raftkv}]\n", awkwardName(rng)+`"`))
	write(known, "known: [{name: other, failure: lost update, until: 2030-01-01}]")
	night := []string{"suite", file, "--jobs", "1", "--seed", "1", "--known", known, "--budget"}
	raftcheck(exit.Invalid, "--failure", append(night, "8s", "--fake", "local-reads,crash")...)
	raftcheck(exit.Valid, "raftcheck replay", "shrink", "latest", "--fake", "local-reads,crash",
		"--budget", "20s", "--keep-as", awkwardName(rng)+".yaml")

	// The store's message becomes a part of the failure's name.
	replaceInFiles(t, dir, "index out of range", awkwardName(rng))
	raftcheck(exit.Invalid, "--failure", "check", "latest")
	raftcheck(exit.Invalid, "raftcheck", "replay", "latest", "-n", "1", "--fake", "local-reads,crash")
	raftcheck(exit.Unknown, "raftcheck replay", append(night, "3s")...)

	// A suite that takes over none of the failures says how to close them.
	write("other.yaml", "{runtime: fake, workloads: [register], faults: [none], time_limit: 1s}")
	if err := os.Remove(filepath.Join(dir, file)); err != nil {
		t.Fatal(err)
	}
	raftcheck(exit.Valid, "suite close", "suite", "other.yaml")
}

// replaceInFiles replaces a text in all files below dir.
func replaceInFiles(t *testing.T, dir, old, text string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		raw, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(path, bytes.ReplaceAll(raw, []byte(old), []byte(text)), 0o644)
	})
	if err != nil {
		t.Fatal(err)
	}
}
