package compose

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Outline holds the settings of a service from which its purpose can be guessed. It is available
// even for a service that a run cannot start.
type Outline struct {
	Name string
	// Names has all names and fixed addresses of the service.
	Names []string
	// Program is the image without its tag, or identifies the build if Builds is set.
	Program    string
	Builds     bool
	Replicas   int
	HasProfile bool // it starts only with a profile that the request does not have
	// Args are the entry point and the command.
	Args []string
	// Env holds the environment variables, and Config the text of the small files that are mounted.
	// Both may contain secrets.
	Env                 map[string]string
	Config              string
	WorkDir, HealthTest string
	// InlineVariables names the variables whose values are written in the Compose files themselves.
	InlineVariables []string
	// CopiedFrom maps a variable to NAME if its whole value is written as ${NAME}.
	CopiedFrom map[string]string
	// Ports are the TCP ports in the container that are published or exposed.
	Ports       []int
	Directories []Directory
	// Image is what the Dockerfile of the service says, if it has one.
	Image *Outline
	// DependsOn lists the services that this service needs. Awaited is set if another service waits
	// for this one to complete.
	DependsOn []string
	Awaited   bool
	// Refused says what a run cannot honour; it is nil if a run can honour everything.
	Refused error
}

// Directory is a writable volume or directory of the host, mounted at Path.
type Directory struct {
	Source, Path string
	// HasSources says that it contains the Compose file or the context of the service's build.
	HasSources bool
}

// WithOverride returns file, followed by the override file that Compose merges into it, if any.
func WithOverride(file string) []string {
	if slices.Contains(cli.DefaultFileNames, filepath.Base(file)) {
		for _, name := range cli.DefaultOverrideFileNames {
			override := filepath.Join(filepath.Dir(file), name)
			if _, err := os.Stat(override); err == nil {
				return []string{file, override}
			}
		}
	}
	return []string{file}
}

// Survey returns the outlines of all services in the files of q, ordered by name. It omits
// q.Services, whose purpose is known.
func Survey(ctx context.Context, q Request) (all []Outline, err error) {
	p, _, err := load(ctx, q.Files, q.Env)
	if err != nil {
		return nil, err
	}
	if resolved, err := p.WithServicesEnvironmentResolved(true); err == nil {
		p = resolved // a missing env_file matters only to a run
	}
	var text strings.Builder
	for _, file := range q.Files {
		text.WriteString(readSmallFile(file))
	}
	for _, name := range p.ServiceNames() {
		if s := p.Services[name]; !slices.Contains(q.Services, name) {
			o := outlineOf(p, s)
			o.HasProfile = !s.HasProfile(q.Profiles)
			o.InlineVariables = shownIn(text.String(), o.Env)
			o.CopiedFrom = copiedIn(text.String(), o.Env, p.Environment)
			all = append(all, o)
		}
	}
	return all, nil
}

// shownIn returns the variables of env whose values are written in text, directly or as the default
// of an interpolation. Any other value may come from an env file or from the environment.
func shownIn(text string, env map[string]string) (names []string) {
	for name, value := range env {
		assignment := `\b` + regexp.QuoteMeta(name) + `["']?(: +|=)["']?(\$\{\w+:?-)?` +
			regexp.QuoteMeta(strings.ReplaceAll(value, "$", "$$")) + `["']?[\s,}\]]`
		if found, _ := regexp.MatchString(assignment, text); found { // invalid UTF-8 never matches
			names = append(names, name)
		}
	}
	return names
}

// copyOfVariable matches the assignment of a single interpolation.
var copyOfVariable = regexp.MustCompile(
	`(\w+)["']?(?:: +|=)["']?\$(?:(\w+)|\{(\w+)[^}]*\})["']?[\s,}\]]`)

// copiedIn returns [Outline.CopiedFrom] for env. host has the variables for interpolation.
func copiedIn(text string, env, host map[string]string) map[string]string {
	sources := map[string]string{}
	for _, m := range copyOfVariable.FindAllStringSubmatch(text, -1) {
		name, source := m[1], m[2]+m[3]
		// text has all services, so an assignment with another value belongs to another service.
		if value, set := env[name]; set && value == host[source] {
			sources[name] = source
		}
	}
	return sources
}

func outlineOf(p *types.Project, s types.ServiceConfig) Outline {
	o := Outline{Name: s.Name, Builds: s.Build != nil, Program: programOf(s),
		Replicas: len(replicasOf(s)), Args: slices.Concat(s.Entrypoint, s.Command),
		Env: s.Environment.ToMapping(), WorkDir: s.WorkingDir, Ports: portsOf(s),
		DependsOn: s.GetDependencies(), Refused: checkSupported(s)}
	for _, r := range replicasOf(s) {
		names, addrs := namesOf(p, r)
		for _, a := range addrs {
			names = append(names, a.String())
		}
		o.Names = append(o.Names, names...)
	}
	if b := s.Build; b != nil {
		file := b.Dockerfile
		if !filepath.IsAbs(file) {
			file = filepath.Join(b.Context, file)
		}
		o.Image = new(OutlineOfDockerfile(b.DockerfileInline+readSmallFile(file), b.Target))
	}
	if s.HealthCheck != nil {
		o.HealthTest = strings.Join(s.HealthCheck.Test, " ")
	}
	for _, other := range p.Services {
		o.Awaited = o.Awaited ||
			other.DependsOn[s.Name].Condition == types.ServiceConditionCompletedSuccessfully
	}
	for _, c := range s.Configs {
		o.Config += p.Configs[c.Source].Content + readSmallFile(p.Configs[c.Source].File)
	}
	for _, v := range s.Volumes {
		isBind := v.Type == types.VolumeTypeBind
		contains := func(dir string) bool { return isBind && strings.HasPrefix(dir+"/", v.Source+"/") }
		isFile := path.Ext(v.Target) != "" // a guess, in case the source is missing
		if info, err := os.Stat(v.Source); err == nil {
			isFile = !info.IsDir()
		}
		switch {
		case isBind && isFile:
			o.Config += readSmallFile(v.Source)
		case !v.ReadOnly && v.Type != types.VolumeTypeTmpfs:
			o.Directories = append(o.Directories, Directory{Source: v.Source, Path: path.Clean(v.Target),
				HasSources: contains(p.WorkingDir) || o.Builds && contains(s.Build.Context)})
		}
	}
	return o
}

func programOf(s types.ServiceConfig) string {
	if b := s.Build; b != nil {
		return strings.Join([]string{b.Context, b.Dockerfile, b.Target}, " ")
	}
	dir, name := path.Split(s.Image)
	if i := strings.IndexAny(name, ":@"); i >= 0 {
		name = name[:i]
	}
	return dir + name
}

func portsOf(s types.ServiceConfig) (ports []int) {
	for _, p := range s.Ports {
		if p.Protocol != "udp" {
			ports = collect.AppendUnique(ports, int(p.Target))
		}
	}
	for _, exposed := range s.Expose {
		if port, err := strconv.Atoi(strings.TrimSuffix(exposed, "/tcp")); err == nil {
			ports = collect.AppendUnique(ports, port)
		}
	}
	return ports
}

// readSmallFile returns the lines of a file that is small enough to be a configuration, or "".
func readSmallFile(file string) string {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() > 128<<10 {
		return ""
	}
	text, _ := os.ReadFile(file) // a run reports a file that it cannot read
	return string(text) + "\n"
}
