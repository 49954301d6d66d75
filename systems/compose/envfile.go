package compose

import (
	"io"
	"os"
	"sync"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/raftcheck/raftcheck/internal/files/textfile"
)

// decodedFormat names the library's format of env files, read through package textfile. The library
// alone would accept invalid bytes, which reach the store as U+FFFD.
const decodedFormat = "raftcheck"

// registerFormat must be called before the library is used, which has no lock for its formats.
var registerFormat = sync.OnceFunc(func() { dotenv.RegisterFormat(decodedFormat, parseEnvFile) })

func parseEnvFile(
	r io.Reader, path string, vars map[string]string, lookup func(string) (string, bool),
) error {
	return dotenv.ParseWithFormat(textfile.NewReader(r), path, vars, lookup, dotenv.DotEnv)
}

// withDotEnv is [cli.WithDotEnv] with [parseEnvFile].
func withDotEnv(o *cli.ProjectOptions) error {
	if len(o.EnvFiles) == 0 {
		return nil
	}
	f, err := os.Open(o.EnvFiles[0]) // .env is the only one
	if err != nil {
		return err
	}
	defer f.Close()
	vars := types.Mapping{}
	err = parseEnvFile(f, f.Name(), vars, o.Environment.Resolve)
	o.Environment.Merge(vars)
	return err
}

// decodeEnvFiles makes the library read each env_file with [parseEnvFile].
func decodeEnvFiles(p *types.Project) {
	for _, s := range p.Services {
		for i, file := range s.EnvFiles {
			if file.Format == "" {
				s.EnvFiles[i].Format = decodedFormat
			}
		}
	}
}
