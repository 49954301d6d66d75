package compose

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

var (
	dockerfileComment = regexp.MustCompile(`(?m)^[ \t]*#.*\n?`)
	lineContinuation  = regexp.MustCompile(`\\[ \t]*\r?\n`)
	hereDocument      = regexp.MustCompile(`\s\d*<<-?[ \t]*["']?([^\s<"']+)`)
)

// OutlineOfDockerfile returns what a Dockerfile says about the image of the stage target, or of its
// last stage. It knows nothing of the base image.
func OutlineOfDockerfile(text, target string) Outline {
	stages := map[string]Outline{}
	var name string // of the current stage
	o := Outline{Env: map[string]string{}}
	arguments := map[string]string{} // the defaults of ARG
	for _, line := range instructionLines(text) {
		instruction, words := splitInstruction(os.Expand(line, func(variable string) string {
			variable, fallback, _ := strings.Cut(variable, ":-")
			return cmp.Or(o.Env[variable], arguments[variable], fallback)
		}))
		if len(words) == 0 {
			continue
		}
		switch {
		case instruction == "FROM" && target != "" && strings.EqualFold(name, target):
			return o
		case instruction == "FROM":
			words = slices.DeleteFunc(words, func(w string) bool { return strings.HasPrefix(w, "--") })
			stages[name] = o
			var base string
			if len(words) > 0 {
				base = strings.ToLower(words[0])
			}
			o = stages[base].clone()
			name = "-"           // a stage without a name
			if len(words) == 3 { // IMAGE AS NAME
				name = strings.ToLower(words[2])
			}
		case instruction == "ARG":
			assign(arguments, words)
		default:
			o.apply(instruction, words)
		}
	}
	return o
}

// instructionLines returns a line for each instruction, without comments and here-documents.
func instructionLines(text string) []string {
	text = lineContinuation.ReplaceAllString(dockerfileComment.ReplaceAllString(text, ""), " ")
	lines := strings.Split(text, "\n")
	for i := 0; i < len(lines); i++ {
		for _, opening := range hereDocument.FindAllStringSubmatch(lines[i], -1) {
			// Without a closing line, end is -1 and nothing is deleted: the << was a shift or quoted.
			end := slices.IndexFunc(lines[i+1:],
				func(line string) bool { return strings.TrimSpace(line) == opening[1] })
			lines = slices.Delete(lines, i+1, i+2+end)
		}
	}
	return lines
}

// splitInstruction returns the instruction of a line in upper case, and its arguments.
func splitInstruction(line string) (instruction string, words []string) {
	fields := strings.Fields(line)
	if len(fields) == 0 {
		return "", nil
	}
	if json.Unmarshal([]byte(strings.Join(fields[1:], " ")), &words) != nil {
		words = fields[1:]
	}
	return strings.ToUpper(fields[0]), words
}

// clone returns a copy of a stage, on which another stage can build.
func (o Outline) clone() Outline {
	env := map[string]string{}
	maps.Copy(env, o.Env)
	return Outline{Env: env, WorkDir: o.WorkDir, Args: slices.Clone(o.Args),
		Ports: slices.Clone(o.Ports), Directories: slices.Clone(o.Directories)}
}

func (o *Outline) apply(instruction string, words []string) {
	switch instruction {
	case "ENV":
		if len(words) > 1 && !strings.Contains(words[0], "=") { // ENV NAME VALUE
			words = []string{words[0] + "=" + words[1]}
		}
		assign(o.Env, words)
	case "WORKDIR":
		if path.IsAbs(words[0]) {
			o.WorkDir = ""
		}
		o.WorkDir = path.Join("/", o.WorkDir, words[0])
	case "ENTRYPOINT", "CMD":
		o.Args = append(o.Args, words...)
	case "VOLUME":
		for _, dir := range words {
			o.Directories = append(o.Directories, Directory{Path: path.Join("/", strings.Trim(dir, `"'`))})
		}
	case "EXPOSE":
		for _, word := range words {
			if port, err := strconv.ParseUint(strings.TrimSuffix(word, "/tcp"), 10, 16); err == nil {
				o.Ports = collect.AppendUnique(o.Ports, int(port))
			}
		}
	}
}

// assign sets the variables of the words NAME=VALUE.
func assign(variables map[string]string, words []string) {
	for _, word := range words {
		if name, value, ok := strings.Cut(word, "="); ok {
			variables[name] = strings.Trim(value, `"'`)
		}
	}
}
