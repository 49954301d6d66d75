//go:build unix

// Package guide regenerates the outputs and pictures of the guide in docs; see "make guide".
//
// Each page gets a directory with the builds of testdata/build.sh and the files of SYSTEM_FILES.md.
// Comments in the page say what happens there, in order:
//
//	<!-- guide: file NAME -->                 saves the code block below as a file
//	<!-- guide: exit CODE RANGES -->          runs the block's commands, and replaces their output
//	<!-- guide: quote PATH RANGES -->         fills the block from a YAML file of the repository
//	<!-- guide: picture PNG HTML HEIGHT -->   takes a picture of the top of a page
//
// RANGES is optional, and abridges a text. "A .. B ; C" keeps the lines from the first match of the
// regular expression A to the next match of B, or else to the end, and then the next match of C.
package guide

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"flag"
	"fmt"
	"image"
	"image/draw"
	"image/png"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/internal/testkit/browsertest"
)

var (
	update = flag.Bool("update", false, "run the guide's commands with bin/raftcheck")
	resume = flag.String("resume", "",
		"work in this absolute directory, and skip the steps that have already succeeded there")
)

func TestRegenerate(t *testing.T) {
	if !*update {
		t.Skip("make guide runs this test")
	}
	for _, page := range pages {
		t.Run(page, func(t *testing.T) {
			p := newProject(t, filepath.Join(cmp.Or(*resume, t.TempDir()), page))
			text := stepPattern.ReplaceAllStringFunc(readFile(t, pagePath(page)), p.perform)
			writeFile(t, pagePath(page), text)
		})
	}
}

// project is the directory in which the commands of one page run.
type project struct {
	t   *testing.T
	dir string
	// occurrences tells equal steps apart, such as two nights.
	occurrences map[string]int
}

func newProject(t *testing.T, dir string) *project {
	t.Helper()
	p := &project{t: t, dir: dir, occurrences: map[string]int{}}
	p.once("build", func() string {
		script, err := filepath.Abs("testdata/build.sh")
		must(t, err)
		cmd := exec.CommandContext(t.Context(), script, filepath.Join(dir, "bin"))
		cmd.Dir, cmd.Stderr = root, t.Output()
		must(t, cmd.Run())
		return ""
	})
	for _, text := range stepPattern.FindAllString(readFile(t, pagePath("SYSTEM_FILES")), -1) {
		if parseStep(text).verb == "file" {
			p.perform(text)
		}
	}
	return p
}

// perform carries out a step, and returns its new text.
func (p *project) perform(text string) string {
	switch s := parseStep(text); s.verb {
	case "file":
		writeFile(p.t, filepath.Join(p.dir, s.object), s.block)
	case "exit":
		output := p.once(s.commands(), func() string { return p.run(s.commands(), s.object) })
		output, err := excerpt(output, s.options)
		must(p.t, err)
		return s.withBlock("console", s.commands()+output)
	case "quote":
		return s.withBlock("yaml", s.quote(p.t))
	case "picture":
		p.savePicture(s)
	default:
		p.t.Fatalf("unknown step: %s", s.comment)
	}
	return text
}

// once returns the result of a step, which it computes only if the directory does not have it yet.
func (p *project) once(name string, compute func() string) string {
	p.occurrences[name]++
	path := filepath.Join(p.dir, ".steps",
		fmt.Sprintf("%.6x-%d", sha256.Sum256([]byte(name)), p.occurrences[name]))
	if _, err := os.Stat(path); err != nil {
		writeFile(p.t, path, compute())
	}
	return readFile(p.t, path)
}

// run requires that commands end with an exit code, and returns their output with relative paths.
func (p *project) run(commands, wantCode string) string {
	bin, err := filepath.Abs(filepath.Join(root, "bin"))
	must(p.t, err)
	script := regexp.MustCompile(`(?m)^\$ `).ReplaceAllString(commands, "")
	cmd := exec.CommandContext(p.t.Context(), "sh", "-ec", script)
	cmd.Dir = p.dir
	cmd.Env = append(cmd.Environ(), "PATH="+bin+":"+os.Getenv("PATH"),
		"XDG_STATE_HOME="+filepath.Join(p.dir, ".state"))
	out, err := cmd.CombinedOutput()
	p.t.Logf("\n%s%s", commands, out)
	if strconv.Itoa(cmd.ProcessState.ExitCode()) != wantCode {
		p.t.Fatalf("got the error %v, but the page describes exit code %s", err, wantCode)
	}
	return strings.ReplaceAll(string(out), p.dir+"/", "")
}

func (p *project) savePicture(s step) {
	const width = 1000
	var page string
	var height int
	_, err := fmt.Sscan(s.options, &page, &height)
	must(p.t, err)
	whole, err := png.Decode(strings.NewReader(p.once(s.object, func() string {
		b := browsertest.Start(p.t)
		b.Open("file://"+filepath.Join(p.dir, page), width, false)
		screenshot, err := b.Tab.Screenshot(true, nil)
		b.Must(err)
		return string(screenshot)
	})))
	must(p.t, err)
	top := image.NewRGBA(image.Rect(0, 0, width, height).Intersect(whole.Bounds()))
	draw.Draw(top, top.Bounds(), whole, image.Point{}, draw.Src)
	var file bytes.Buffer
	must(p.t, (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&file, top))
	writeFile(p.t, filepath.Join(root, "docs", s.object), file.String())
}
