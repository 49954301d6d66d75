// Command score runs the simulator on every planted bug, and reports how many seeds find it and
// which invariants fail. With -write it stores the result in the patches' headers.
//
//	go run ./dev/mutants/score -seeds 200            all of them
//	go run ./dev/mutants/score -seeds 200 B01 C02    these two
//	go run ./dev/mutants/score -table                what the headers say, as Markdown
//
// It exits with 0 if every mutant is found or has a note that says why not, 1 if not.
package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/dev/internal/mutants"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	ok, err := run(ctx, os.Args[1:], os.Stdout)
	switch {
	case err != nil:
		fmt.Fprintln(os.Stderr, "score:", err)
		os.Exit(255)
	case !ok:
		os.Exit(1)
	}
}

// scorer runs mutants.
type scorer struct {
	root    string
	seeds   int
	write   bool
	tempDir string
}

func run(ctx context.Context, args []string, out io.Writer) (ok bool, err error) {
	flags := flag.NewFlagSet("score", flag.ContinueOnError)
	s := scorer{}
	flags.StringVar(&s.root, "root", ".", "the module's root directory")
	flags.IntVar(&s.seeds, "seeds", 200, "how many seeds to run on each mutant")
	flags.BoolVar(&s.write, "write", false, "keep the result in the patches' headers")
	table := flags.Bool("table", false, "print what the headers say, and run nothing")
	if err := flags.Parse(args); err != nil {
		return false, err
	}
	all, err := mutants.Load(filepath.Join(s.root, "dev", "mutants"))
	if err != nil {
		return false, err
	}
	if *table {
		printTable(out, all)
		return true, nil
	}
	if s.tempDir, err = os.MkdirTemp("", "mutants"); err != nil {
		return false, err
	}
	defer func() { err = cmp.Or(err, os.RemoveAll(s.tempDir)) }()
	ok = true
	for _, m := range all {
		if flags.NArg() > 0 && !slices.Contains(flags.Args(), m.ID) {
			continue
		}
		r, err := s.score(ctx, m)
		if err != nil {
			return false, fmt.Errorf("%s: %w", m.ID, err)
		}
		fmt.Fprintf(out, "%s %-45.45s %s\n", m.ID, m.Title, r)
		if r.failedSeeds == 0 && m.Note == "" && !strings.HasPrefix(m.Killed, "test ") {
			ok = false
		}
		if s.write && r.failedSeeds > 0 {
			if err := updateHeader(m.Path, r); err != nil {
				return false, err
			}
		}
	}
	return ok, nil
}

// printTable prints the score card.
func printTable(out io.Writer, all []*mutants.Mutant) {
	fmt.Fprint(out, "| id | the mistake | made or described | found by | how often, what fired |\n"+
		"|---|---|---|---|---|\n")
	for _, m := range all {
		fmt.Fprintf(out, "| %s | %s | %s | %s | %s |\n", m.ID, m.Title, m.Source,
			cmp.Or(m.Killed, "–"), cmp.Or(m.Rate, m.Note, "–"))
	}
}

// result is what the simulator found.
type result struct {
	seeds, failedSeeds, firstFailedSeed int
	invariant                           string   // the invariant that firstFailedSeed violated
	invariantCounts                     []string // "NAME COUNT" for each violated invariant, sorted
}

func (r result) String() string {
	if r.failedSeeds == 0 {
		return fmt.Sprintf("not found in %d seeds", r.seeds)
	}
	return fmt.Sprintf("%d of %d seeds, first %d: %s; %s",
		r.failedSeeds, r.seeds, r.firstFailedSeed, r.invariant, strings.Join(r.invariantCounts, ", "))
}

var violationLine = regexp.MustCompile(`^VIOLATED seed (\d+): ([^,]+), at`)

// score builds the simulator with the mutant and runs the seeds.
func (s *scorer) score(ctx context.Context, m *mutants.Mutant) (result, error) {
	overlay, err := m.Overlay(s.root, s.tempDir)
	if err != nil {
		return result{}, err
	}
	bin := filepath.Join(s.tempDir, m.ID+".sim") // m.ID itself is the overlay's directory
	build := exec.CommandContext(ctx, "go", "build", "-overlay", overlay, "-o", bin, "./node/sim")
	build.Dir = s.root
	if text, err := build.CombinedOutput(); err != nil {
		return result{}, fmt.Errorf("build: %w\n%s", err, text)
	}
	text, err := exec.CommandContext(ctx, bin, "-seeds", strconv.Itoa(s.seeds), "-all").Output()
	if err != nil {
		if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 1 {
			return result{}, fmt.Errorf("run: %w\n%s", err, text)
		}
	}
	return countViolations(text, s.seeds), os.Remove(bin)
}

// countViolations counts the violations in the simulator's output.
func countViolations(text []byte, seeds int) result {
	r := result{seeds: seeds}
	counts := map[string]int{}
	lines := bufio.NewScanner(bytes.NewReader(text))
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		f := violationLine.FindStringSubmatch(lines.Text())
		if f == nil {
			continue
		}
		if r.failedSeeds++; r.failedSeeds == 1 {
			r.firstFailedSeed, _ = strconv.Atoi(f[1])
			r.invariant = f[2]
		}
		counts[f[2]]++
	}
	for name, n := range counts {
		r.invariantCounts = append(r.invariantCounts, fmt.Sprintf("%s %d", name, n))
	}
	slices.Sort(r.invariantCounts)
	return r
}

// updateHeader writes the result into a patch's header.
func updateHeader(path string, r result) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	header, diff, _ := strings.Cut(string(text), "\ndiff ")
	var lines []string
	for line := range strings.Lines(header) {
		if l := strings.TrimSpace(line); l != "" && !strings.HasPrefix(l, "killed: ") &&
			!strings.HasPrefix(l, "rate: ") {
			lines = append(lines, l)
		}
	}
	lines = append(lines, fmt.Sprintf("killed: seed %d, %s", r.firstFailedSeed, r.invariant),
		fmt.Sprintf("rate: %d of %d seeds (%s)",
			r.failedSeeds, r.seeds, strings.Join(r.invariantCounts, ", ")))
	return os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n\ndiff "+diff), 0o644)
}
