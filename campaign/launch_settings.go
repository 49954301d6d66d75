package campaign

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/run/settings"
)

// launchSetting is a setting that determines which programs the runs of a plan start, or where.
// [Launch.Announce] prints it as a label and a text.
type launchSetting struct {
	label, text string
	// needsTrust reports that the value comes from the saved file rather than from the user.
	needsTrust bool
	// onlyInPrompt reports that the setting is printed only when the user is asked for confirmation.
	onlyInPrompt bool
}

// The fields of the settings, by name. A field that is in neither list needs trust if it is set.
var (
	// describedSettings have their own lines in [Launch.launchSettings].
	describedSettings = []string{"Runtime", "Image", "Binary", "Dockerfile", "UpgradeTo", "System",
		"SystemOptions", "SystemSpec", "SystemFiles"}
	// harmlessSettings choose only what raftcheck's own code does, or never come from a saved run.
	harmlessSettings = []string{"Nodes", "Workload", "Reads", "Consistency", "Waive", "Faults",
		"TimeLimit", "Rate", "Load", "Concurrency", "Seed", "SeedDrawn", "Quiet", "FaultInterval",
		"FaultDuration", "LongFault", "Overlap", "KeepMajority", "Paced", "OnEvents", "Event",
		"OpTimeout", "BootLimit", "RecoveryLimit", "AvailabilityLimit", "CheckLimit", "NodeLogLimit",
		"RecoveryLimitFixed", "AvailabilityLimitFixed", "Secrets", "Store", "Fake", "Control",
		"CrashStates", "CrashPoints", "SuiteSystem", "SuiteWorkload"}
)

// notAWord matches a value of an option that may be a path, a command or the source of a secret.
var notAWord = regexp.MustCompile(`[^\w.-]`)

// launchSettings lists the runtime, the builds, and the system with its options and files.
func (l Launch) launchSettings() (all []launchSetting, err error) {
	cfg, opts := l.Config, l.Options
	if cfg.Runtime == "fake" { // the fake runtime starts no program
		return nil, nil
	}
	if !rights.On(cfg.Runtime).CreatesNodes {
		return nil, nil // the user has named the system, see [catalog.Catalog.CheckNamed]
	}
	file, err := l.systemFile()
	if err != nil {
		return nil, err
	}
	// The last argument of add says that the value comes from the saved run. opts has what the user
	// has chosen, so an empty field of opts means that the saved run supplies that setting.
	add := func(label, text string, needsTrust bool) {
		if text != "" {
			all = append(all, launchSetting{label: label, text: shell.Quote(text), needsTrust: needsTrust})
		}
	}
	src := l.source()
	// Without containers, an image is a path, and the commands of a system see this machine's files.
	hasImage := src.Image != "" || slices.ContainsFunc(capability.KindsOf(l.System),
		func(k sut.Kind) bool { return k.Source.Image != "" })
	onHost := rights.On(cfg.Runtime).HostPrograms && (hasImage || hasCommand(file))
	add("runtime", cmp.Or(cfg.Runtime, "default"), onHost && opts.Runtime == "")
	inSettings := cmp.Or(cfg.Image, cfg.Binary, cfg.Dockerfile) != ""
	isSavedSystem := opts.System == "" && !l.hasUsersSystem
	needsTrust := !opts.namesBuild() && (inSettings || isSavedSystem)
	add("executable", src.Binary, needsTrust)
	add("image", src.Image, needsTrust)
	add("Dockerfile", src.Dockerfile, needsTrust)
	if b := capability.Of(l.System).Builder; b != nil && src == (sut.Source{}) {
		add("package", b.MainPackage(), false)
	}
	for _, k := range capability.KindsOf(l.System) { // no flag replaces these builds
		add("other build", cmp.Or(k.Source.Binary, k.Source.Image, k.Source.Dockerfile),
			cfg.SystemSpec != "" && isSavedSystem)
	}
	add("upgrade", cfg.UpgradeTo, opts.UpgradeTo == "")
	for _, name := range l.replacedBuilds {
		add("copy of", name, false)
	}
	add("options", settings.Options(cfg.SystemOptions), !l.hasUsersSystem ||
		slices.ContainsFunc(slices.Collect(maps.Values(cfg.SystemOptions)), notAWord.MatchString))
	add("system", cmp.Or(cfg.System, "without a name"), cfg.SystemSpec != "" && isSavedSystem)
	for _, name := range slices.Sorted(maps.Keys(cfg.SystemFiles)) {
		add("file", name, isSavedSystem)
	}
	return slices.Concat(all, keysIn(file, ""), servicesOf(l.System), unlistedFields(cfg)), nil
}

// systemFile returns the file of the system. It has no keys if the system is built in.
func (l Launch) systemFile() (yamldoc.Value, error) {
	if l.Config.SystemSpec == "" {
		return yamldoc.Value{}, nil
	}
	return yamldoc.Parse(l.Config.System, l.Config.SystemSpec)
}

// unlistedFields returns the fields of a struct that are set, and neither described nor harmless.
func unlistedFields(cfg any) (all []launchSetting) {
	for f, value := range reflect.ValueOf(cfg).Fields() {
		isListed := slices.Contains(describedSettings, f.Name) ||
			slices.Contains(harmlessSettings, f.Name)
		if !isListed && !value.IsZero() {
			all = append(all, launchSetting{label: f.Name, text: fmt.Sprint(value), needsTrust: true,
				onlyInPrompt: true})
		}
	}
	return all
}

// launchKeys are the keys of a system file, at any depth, that say how a program is started.
var launchKeys = []string{"compose", "options", "node", "kinds", "program", "command", "exec",
	"start"}

// keysIn returns a setting for each key of a map in a system file. A key is marked onlyInPrompt
// unless it is one of the launchKeys or its value contains a command. A nested map that contains a
// command is listed key by key, as "outer.inner", unless it belongs to one of the launchKeys.
// Values are shown as they are written, since a template may give each node another command.
func keysIn(v yamldoc.Value, path string) (all []launchSetting) {
	fields, _ := v.Map() // other values have no keys
	for _, f := range fields {
		key := path + shell.Quote(f.Key)
		isLaunchKey := slices.Contains(launchKeys, f.Key)
		if f.IsMap() && !isLaunchKey && hasCommand(f) {
			all = append(all, keysIn(f, key+".")...)
			continue
		}
		text, _ := f.MarshalJSON() // it never fails
		all = append(all, launchSetting{label: key, text: string(text),
			onlyInPrompt: !isLaunchKey && !hasCommand(f)})
	}
	return all
}

// hasCommand reports whether a value in a system file has the key command or exec, at any depth.
func hasCommand(v yamldoc.Value) bool {
	var fields []yamldoc.Value
	for _, element := range v.List() {
		more, _ := element.Map() // other values have no keys
		fields = append(fields, more...)
	}
	return slices.ContainsFunc(fields, func(f yamldoc.Value) bool {
		return f.Key == "command" || f.Key == "exec" || hasCommand(f)
	})
}

// servicesOf returns the services of a system's Compose file. It omits their commands and
// variables, which may hold passwords and are in a file on this machine.
func servicesOf(system sut.System) (all []launchSetting) {
	d := deploy.Of(system)
	if d == nil {
		return nil
	}
	for _, s := range slices.Concat(d.Nodes, d.Others) {
		text := s.Name + ": image " + s.Image
		if b := s.Build; b != nil {
			text = fmt.Sprintf("%s: builds %s in %s", s.Name, b.Dockerfile, b.Context)
		}
		for _, path := range s.Copies {
			text += ", copies " + path
		}
		all = append(all, launchSetting{label: "service", text: text, onlyInPrompt: true})
	}
	return all
}
