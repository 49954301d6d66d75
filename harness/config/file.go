package config

import "github.com/raftcheck/raftcheck/internal/files/yamldoc"

// Setting is a key of a YAML file with its value and position. It returns values as the text that a
// flag of the same name takes; the caller interprets them.
type Setting = yamldoc.Value

// ReadFile reads the settings of a YAML file in their order. No key may appear twice. Every error,
// also from [Setting.Wrong], starts with file, line and column.
func ReadFile(path string) ([]Setting, error) {
	file, err := yamldoc.Read(path)
	if err != nil {
		return nil, err
	}
	return file.Map()
}

// ReadSaved reads the config.json of a run.
func ReadSaved(path string) (Config, error) {
	cfg := Default()
	cfg.Load = Load{} // the file omits zero fields, which must not get the defaults
	file, err := yamldoc.Read(path)
	if err == nil {
		err = file.Decode(&cfg)
	}
	return cfg, err
}

// ReadText reads a text file written by a person, such as settings or a plan in YAML, as UTF-8.
// Errors start with the path.
func ReadText(path string) (string, error) { return yamldoc.ReadText(path) }
