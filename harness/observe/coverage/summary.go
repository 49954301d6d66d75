package coverage

import (
	"cmp"
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Summary is what reports say about a [Set]. Its paths are relative to the directory of the report.
type Summary struct {
	Programs    []ProgramSummary `json:"programs,omitempty"`
	RawProfiles []string         `json:"raw_profiles,omitempty"`
	// Goals counts the assertions that some run should satisfy, and Unsatisfied names the assertions
	// that no run has satisfied.
	Goals       int      `json:"goals,omitempty"`
	Unsatisfied []string `json:"unsatisfied,omitempty"`
	// Undeclared says that the store does not declare all goals, so Goals omits those never reached.
	Undeclared bool     `json:"undeclared,omitempty"`
	Problems   []string `json:"problems,omitempty"`
}

// ProgramSummary describes the coverage of a Go program.
type ProgramSummary struct {
	System  string `json:"system"`
	Profile string `json:"profile"`
	Runs    int    `json:"runs"`
	Count
	// Recent counts the statements that first ran in the last quarter of the runs.
	Recent   int              `json:"recent"`
	Packages []PackageSummary `json:"packages"`
	// NeverRan has the largest functions that never ran, the largest first.
	NeverRan []FunctionSummary `json:"never_ran,omitempty"`
}

// Count counts statements, and those of them that ran.
type Count struct {
	Statements int `json:"statements"`
	Covered    int `json:"covered"`
}

// PackageSummary counts the statements of a package.
type PackageSummary struct {
	Path string `json:"path"`
	Count
}

// FunctionSummary describes a function.
type FunctionSummary struct {
	// Name includes the last element of the package's path.
	Name       string `json:"name"`
	File       string `json:"file"`
	Line       int    `json:"line"`
	Statements int    `json:"statements"`
}

// maxListedFunctions bounds [ProgramSummary.NeverRan].
const maxListedFunctions = 10

// Summary returns the summary of the set, or nil if the set is empty.
func (s *Set) Summary() *Summary {
	if s.IsEmpty() {
		return nil
	}
	sum := &Summary{Goals: len(s.Goals), Problems: slices.Clone(s.Problems)}
	for i, p := range s.Programs {
		sum.Programs = append(sum.Programs, p.summary(path.Join(Folder, profileName(i))))
	}
	for _, name := range s.rawProfileNames() {
		sum.RawProfiles = append(sum.RawProfiles, path.Join(Folder, name))
	}
	for _, goal := range s.Goals {
		sum.Undeclared = sum.Undeclared || goal.Undeclared
		if !goal.Satisfied {
			sum.Unsatisfied = append(sum.Unsatisfied, goal.Text)
		}
	}
	slices.Sort(sum.Unsatisfied)
	return sum
}

// functions returns the functions outside the standard library, with the paths of their packages.
func (p *Program) functions() iter.Seq2[string, Function] {
	return func(yield func(string, Function) bool) {
		for _, pkg := range p.Meta.Packages {
			for _, f := range pkg.Functions {
				if !pkg.IsStandard && !yield(pkg.Path, f) {
					return
				}
			}
		}
	}
}

func (p *Program) summary(profile string) ProgramSummary {
	sum := ProgramSummary{System: p.System, Profile: profile, Runs: p.Runs, NeverRan: p.NeverRan()}
	sum.NeverRan = sum.NeverRan[:min(len(sum.NeverRan), maxListedFunctions)]
	for pkg, f := range p.functions() {
		if n := len(sum.Packages); n == 0 || sum.Packages[n-1].Path != pkg {
			sum.Packages = append(sum.Packages, PackageSummary{Path: pkg})
		}
		for i, b := range f.Blocks {
			first := p.FirstRun[f.Offset+i]
			sum.add(b, first != 0)
			sum.Packages[len(sum.Packages)-1].add(b, first != 0)
			if first > p.Runs-p.Runs/4 {
				sum.Recent += b.Statements
			}
		}
	}
	slices.SortFunc(sum.Packages, func(a, b PackageSummary) int { return cmp.Compare(a.Path, b.Path) })
	return sum
}

func (c *Count) add(b Block, ran bool) {
	c.Statements += b.Statements
	if ran {
		c.Covered += b.Statements
	}
}

// NeverRan returns the functions that never ran and that none of the other programs has, the
// largest first. It leaves out the code that is generated for protocol buffers.
func (p *Program) NeverRan(others ...*Program) (all []FunctionSummary) {
	isNew := p.newFunctions(others)
	for pkg, f := range p.functions() {
		var c Count
		for i, b := range f.Blocks {
			c.add(b, p.FirstRun[f.Offset+i] != 0)
		}
		if c.Covered == 0 && c.Statements > 0 && !f.IsLiteral && isNew(pkg, f) &&
			!strings.Contains(path.Base(f.File), ".pb.") {
			name := path.Base(pkg) + "." + strings.TrimPrefix(f.Name, "*")
			all = append(all, FunctionSummary{name, f.File, f.Blocks[0].StartLine, c.Statements})
		}
	}
	slices.SortStableFunc(all, func(a, b FunctionSummary) int { return b.Statements - a.Statements })
	return all
}

// newFunctions returns a predicate that reports whether a function of p is absent from all the
// other programs. Names are not unique: Go omits the receiver of a generic type, and a package may
// have several init functions. If p has more functions of a name than the others, their files and
// sizes decide.
func (p *Program) newFunctions(others []*Program) func(pkg string, f Function) bool {
	counts, otherCounts := p.countFunctions(), map[string]int{}
	for _, o := range others {
		for key, n := range o.countFunctions() {
			otherCounts[key] = max(otherCounts[key], n)
		}
	}
	return func(pkg string, f Function) bool {
		name, shape := f.keys(pkg)
		return counts[name] > otherCounts[name] && counts[shape] > otherCounts[shape]
	}
}

// countFunctions counts the functions by each of their [Function.keys].
func (p *Program) countFunctions() map[string]int {
	counts := map[string]int{}
	for pkg, f := range p.functions() {
		name, shape := f.keys(pkg)
		counts[name]++
		counts[shape]++
	}
	return counts
}

// keys returns the full name of a function, and that name with its file and its number of blocks.
func (f Function) keys(pkg string) (name, shape string) {
	name = pkg + "." + f.Name
	return name, fmt.Sprintf("%s %s %d", name, path.Base(f.File), len(f.Blocks))
}

// Percent returns the share of the statements that ran. It rounds down, so 100 % means all.
func (c Count) Percent() string {
	return fmt.Sprintf("%.1f %%", float64(1000*c.Covered/max(c.Statements, 1))/10)
}

// String names a function and its place.
func (f FunctionSummary) String() string {
	return fmt.Sprintf("%s (%s:%d)", f.Name, path.Base(f.File), f.Line)
}

// String says how much of the program ran, and whether more runs are likely to add to that.
func (p ProgramSummary) String() string {
	text := fmt.Sprintf("%s of %s ran", p.Percent(), phrase.Count(p.Statements, "statement"))
	last := "the last " + phrase.Count(p.Runs/4, "run") + fmt.Sprintf(" of %d", p.Runs)
	switch {
	case p.Runs < 4:
		return text
	case p.Recent == 0:
		return text + "; no longer growing: " + last + " added nothing"
	}
	return text + "; still growing: " + last + " added " + phrase.Count(p.Recent, "statement")
}

// GoalCount says how many goals were satisfied, and of how many if that is known.
func (s *Summary) GoalCount() string {
	satisfied := s.Goals - len(s.Unsatisfied)
	if s.Undeclared {
		return phrase.Count(satisfied, "assertion") + " held at least once, of an unknown number " +
			"(the build does not declare all of its assertions)"
	}
	return fmt.Sprintf("%d of %d assertions held at least once", satisfied, s.Goals)
}

// Lines returns a few lines for a terminal. dir is the directory of the report.
func (s *Summary) Lines(dir string) (lines []string) {
	if s == nil {
		return nil
	}
	for _, p := range s.Programs {
		text := fmt.Sprintf("%v (%s)", p, path.Join(dir, p.Profile))
		if len(s.Programs) > 1 {
			text = p.System + ": " + text
		}
		lines = append(lines, text)
	}
	if len(s.RawProfiles) > 0 {
		lines = append(lines, "raw profiles for llvm-profdata are in "+path.Join(dir, Folder))
	}
	if s.Goals > 0 {
		const listed = 3
		text := s.GoalCount()
		if n := len(s.Unsatisfied); n > 0 {
			text += "; never: " + strings.Join(s.Unsatisfied[:min(n, listed)], ", ")
			if n > listed {
				text += fmt.Sprintf(" and %d more", n-listed)
			}
		}
		lines = append(lines, text)
	}
	return append(lines, s.Problems...)
}
