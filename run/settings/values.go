package settings

import (
	"encoding/csv"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
)

// optionsFlag is the flag --system-option. Its argument is NAME=VALUE, or several such options with
// commas between them. An option whose value has commas is quoted as in CSV.
type optionsFlag struct {
	options *map[string]string
	wasSet  bool // the flag was set before; its first use replaces the default options
}

// String implements pflag.Value.
func (f *optionsFlag) String() string { return strings.Join(f.texts(), ",") }

// Options formats the options of a system as an argument of --system-option.
func Options(all map[string]string) string { return (&optionsFlag{options: &all}).String() }

// texts returns all options as arguments of the flag.
func (f *optionsFlag) texts() (texts []string) {
	if f.options == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(*f.options)) {
		texts = append(texts, joinCSV([]string{name + "=" + (*f.options)[name]}))
	}
	return texts
}

// Type implements pflag.Value.
func (f *optionsFlag) Type() string { return "NAME=VALUE" }

// Set implements pflag.Value.
func (f *optionsFlag) Set(text string) error {
	items := []string{text}
	if strings.HasPrefix(text, `"`) || strings.Count(text, "=") > 1 {
		var err error
		if items, err = csv.NewReader(strings.NewReader(text)).Read(); err != nil {
			return err
		}
	}
	options := map[string]string{}
	if f.wasSet {
		maps.Copy(options, *f.options)
	}
	for _, item := range items {
		name, value, ok := strings.Cut(item, "=")
		if !ok {
			return fmt.Errorf("%q: want NAME=VALUE", item)
		}
		options[name] = value
	}
	*f.options, f.wasSet = options, true
	return nil
}

// loadFlag is the flag --load. It sets the properties that its argument names, and keeps the other
// properties.
type loadFlag struct{ *config.Load }

// String implements pflag.Value.
func (f loadFlag) String() string {
	if f.Load == nil {
		return ""
	}
	return f.Load.String()
}

// Type implements pflag.Value.
func (f loadFlag) Type() string { return "shape" }
