package config

import "github.com/raftcheck/raftcheck/internal/files/yamldoc"

// ReadFile reads the settings of a YAML file in their order. No key may appear twice. Every error,
// also from [yamldoc.Value.Wrong], starts with file, line and column.
func ReadFile(path string) ([]yamldoc.Value, error) {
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
