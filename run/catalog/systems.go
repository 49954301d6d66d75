package catalog

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/systems/described"
	"github.com/raftcheck/raftcheck/systems/etcd"
	"github.com/raftcheck/raftcheck/systems/nats"
	"github.com/raftcheck/raftcheck/systems/raftkv"
)

// System is a system under test that has a name. Open creates it from the values of
// --system-option.
type System struct {
	Name, Doc string
	Open      func(options map[string]string) (sut.System, error)
}

// Systems returns the built-in systems, followed by those of the program.
func (c Catalog) Systems() []System { return append(builtinSystems(), c.systems...) }

func builtinSystems() []System {
	return []System{
		{raftkv.Name, "raftnode, raftcheck's built-in store; option: " + raftkv.Options, openRaftKV},
		{etcd.Name, "etcd 3.4 and later, over its JSON gateway; options: " + etcd.Options, openEtcd},
		{nats.Name, "NATS JetStream's key-value store; options: " + nats.Options, openNATS},
		{"raftexample", "etcd's teaching example, which makes no guarantees and is expected to fail",
			builtin("raftexample")},
		{"hashicorp", "a small store on hashicorp/raft, examples/hashicorp; option: " +
			"read=local|leader|verify|log", builtin("hashicorp")},
	}
}

func openRaftKV(options map[string]string) (sut.System, error) { return raftkv.New(options) }

func openEtcd(options map[string]string) (sut.System, error) { return etcd.New(options) }

func openNATS(options map[string]string) (sut.System, error) { return nats.New(options) }

// builtin returns a system whose file is part of raftcheck.
func builtin(name string) func(map[string]string) (sut.System, error) {
	return func(options map[string]string) (sut.System, error) {
		return described.Builtin(name, options)
	}
}

// CompareWithDisk compares the copies in cfg of the system file, and of the files that it names,
// with the originals. It returns the path of the first that differs or cannot be read, or "".
func CompareWithDisk(cfg config.Config) (path string, err error) {
	files := map[string]string{filepath.Base(cfg.System): cfg.SystemSpec}
	maps.Copy(files, cfg.SystemFiles)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if path = name; !filepath.IsAbs(name) {
			path = filepath.Join(filepath.Dir(cfg.System), name)
		}
		if text, err := yamldoc.ReadText(path); err != nil || text != files[name] {
			return path, err
		}
	}
	return "", nil
}

// ChooseSystem finds the system that cfg names, and its reference for the client driver. It adds
// the texts of the system's files to cfg, and removes the values of secret options. If the system
// has kinds of node or a Compose file, they determine cfg.Nodes. Every error is a usage error.
func (c Catalog) ChooseSystem(cfg *config.Config) (sut.Ref, sut.System, error) {
	ref := sut.Ref{Name: cfg.System, Options: cfg.SystemOptions, Spec: cfg.SystemSpec,
		Nodes: cfg.Nodes}
	composeAdvice := "docs/reference/COMPOSE.md lists the Compose keys that raftcheck reads"
	if ref.Spec != "" {
		ref.Files = cfg.SystemFiles
		composeAdvice = "runs do not save the Compose file, because it may hold passwords; pass the " +
			"original system file with --system FILE"
	}
	if IsFile(cfg.System) {
		path, err := filepath.Abs(cfg.System)
		if err != nil {
			return ref, nil, err
		}
		ref.Name = path
		if ref.Spec == "" { // a replay uses the text that its run saved
			text, err := yamldoc.ReadText(path)
			if errors.Is(err, fs.ErrNotExist) {
				err = exit.WithHint(fmt.Errorf("the system file %s does not exist", cfg.System),
					"raftcheck list shows the built-in systems; docs/SYSTEM_FILES.md describes system files")
			}
			if err == nil && strings.TrimSpace(text) == "" {
				err = exit.WithHint(fmt.Errorf("%s is empty", cfg.System),
					"docs/SYSTEM_FILES.md describes system files")
			}
			if err != nil {
				return ref, nil, err
			}
			ref.Spec = text
		}
	}
	cfg.SystemSpec = ref.Spec // saved with the run, since the file may change later
	s, err := c.OpenSystem(ref)
	if fromFile, ok := s.(*described.System); ok && err == nil {
		ref.Files = fromFile.Files()
	}
	cfg.SystemFiles = ref.Files
	if fromFile, ok := s.(*described.System); ok && err == nil {
		if ref.Options, err = separateSecrets(cfg, fromFile); err == nil {
			protectSecrets(cfg, s)
			s, err = c.OpenSystem(ref)
		}
	}
	if fromFile, ok := s.(*described.System); ok && err == nil {
		if c.deployment != nil {
			err = fromFile.UseCompose(c.deployment)
		} else {
			err = fromFile.ReadCompose(context.Background())
		}
		if err != nil {
			return ref, nil, exit.WithHint(err, composeAdvice)
		}
		if d := fromFile.Deployment(); d != nil {
			protectSecrets(cfg, s)
			cfg.Nodes, ref.Nodes = len(d.Nodes), len(d.Nodes)
			ref.Aliases, ref.Hosts, ref.Counts = d.NodeAliases(), d.NodeNames(), d.Counts
		}
	}
	if attachedCluster := attachspec.Of(s); attachedCluster != nil {
		cfg.Runtime = attachspec.Runtime
		cfg.Nodes, ref.Nodes = len(attachedCluster.Nodes), len(attachedCluster.Nodes)
	}
	if err == nil {
		err = countNodesOfKinds(cfg, &ref, s)
	}
	return ref, s, err
}

// WithDeployment returns a catalog that reads no Compose file, and takes d for its content, unless
// d is nil.
func (c Catalog) WithDeployment(d *deploy.Cluster) Catalog {
	c.deployment = d
	return c
}

// countNodesOfKinds checks the kinds of a system, if it has any. It sets cfg.Nodes to the number of
// voters, and ref.Nodes to the number of all nodes.
func countNodesOfKinds(cfg *config.Config, ref *sut.Ref, s sut.System) error {
	kinds := capability.KindsOf(s)
	err := capability.CheckKinds(kinds, func(i int, _ string, err error) error {
		return fmt.Errorf("the kind %q of the system %s: %w", kinds[i].Name, s.Name(), err)
	})
	if err != nil || len(kinds) == 0 {
		return err
	}
	cfg.Nodes, ref.Nodes = 0, 0
	for _, k := range kinds {
		ref.Nodes += k.Count
		if k.Votes {
			cfg.Nodes += k.Count
		}
	}
	if cfg.Nodes > config.MaxNodes {
		return fmt.Errorf("the system %s has %d voting nodes: want at most %d", s.Name(), cfg.Nodes,
			config.MaxNodes)
	}
	return nil
}

// IsFile distinguishes the path of a file from the name of a system.
func IsFile(system string) bool {
	return strings.Contains(filepath.ToSlash(system), "/") || strings.HasSuffix(system, ".yaml") ||
		strings.HasSuffix(system, ".yml")
}

// OpenSystem creates the system that ref names.
func (c Catalog) OpenSystem(ref sut.Ref) (sut.System, error) {
	if ref.Spec != "" {
		s, err := described.New(ref)
		if err != nil {
			return nil, exit.WithHint(err, "docs/SYSTEM_FILES.md describes system files")
		}
		return s, nil
	}
	var names []string
	for _, s := range c.Systems() {
		if s.Name == ref.Name {
			opened, err := s.Open(ref.Options)
			if err != nil {
				return nil, exit.WithHint(err, "raftcheck list")
			}
			if opened.Name() != s.Name {
				return nil, fmt.Errorf("the system is registered as %q, but its Name method returns %q", s.Name,
					opened.Name())
			}
			if sized, ok := opened.(*nats.System); ok {
				sized.SetClusterSize(ref.Nodes)
			}
			return opened, nil
		}
		names = append(names, s.Name)
	}
	return nil, exit.WithHint(fmt.Errorf("unknown system %q%s", ref.Name,
		phrase.Suggest(ref.Name, names)),
		"raftcheck list shows all systems; for another store, write a system file "+
			"(docs/SYSTEM_FILES.md)")
}

// separateSecrets returns all options of a system, including the values of secret options. In
// cfg.SystemOptions, which is saved, it leaves only the source of each secret: "env:NAME" or
// "file:PATH". A literal secret from the command line is replaced by a reference to [secretEnvVar],
// which the user must set to repeat the run.
func separateSecrets(cfg *config.Config, s *described.System) (map[string]string, error) {
	options, secrets := map[string]string{}, map[string]config.Secret{}
	maps.Copy(options, cfg.SystemOptions)
	maps.Copy(secrets, cfg.Secrets)
	cfg.SystemOptions, cfg.Secrets = maps.Clone(cfg.SystemOptions), secrets
	for name, source := range s.Secrets() {
		value, isSource, err := readOption(name, source, secrets)
		if err != nil {
			return nil, err
		}
		if _, given := options[name]; !isSource && (!given || source == "") {
			continue // values in the system file are not secret
		}
		if options[name] = value; s.IsSetting(name, source, value) {
			continue
		}
		if !isSource {
			source = "env:" + secretEnvVar(name)
			cfg.SystemOptions[name] = source
		}
		secrets[source] = config.Secret(value)
	}
	return options, nil
}

// readOption returns the value of a secret option, and whether text is its source instead of the
// value itself. known has the values of the sources that were read before.
func readOption(
	name, text string, known map[string]config.Secret,
) (value string, isSource bool, err error) {
	if value, found := known[text]; found {
		return string(value), true, nil
	}
	if variable, found := strings.CutPrefix(text, "env:"); found {
		if value, isSource = os.LookupEnv(variable); !isSource {
			err = exit.WithHint(fmt.Errorf("the option %s is secret and must be read from the "+
				"environment variable %s, but that variable is not set", name, variable),
				"export "+variable+"=…")
		}
		return value, isSource, err
	}
	if path, found := strings.CutPrefix(text, "file:"); found {
		if value, err = yamldoc.ReadText(path); err != nil {
			err = fmt.Errorf("read the secret option %s: %w", name, err)
		}
		return strings.TrimRight(value, "\r\n"), true, err
	}
	return text, false, nil
}

// secretEnvVar returns the environment variable for a secret option.
func secretEnvVar(option string) string {
	return "RAFTCHECK_OPTION_" + strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, strings.ToUpper(option))
}
