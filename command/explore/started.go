package explore

import (
	"slices"
	"strconv"
	"strings"
)

// The prefixes of the items of [Space.Started].
const nodesSetting, optionSetting = "nodes ", "option "

// Started lists the random cluster sizes and option values with which a cluster has started.
func (s *Space) Started() (all []string) {
	for n, size := range s.sizes {
		if size.started {
			all = append(all, nodesSetting+strconv.Itoa(n))
		}
	}
	for v, started := range s.Options.startResults {
		if started {
			all = append(all, optionSetting+v.name+"="+v.value)
		}
	}
	slices.Sort(all)
	return all
}

// RememberStarted takes the result of [Space.Started] from an earlier search. These sizes and
// options are known to work, so a failed start with them counts as a failure of the build, and not
// as an unsupported setting.
func (s *Space) RememberStarted(all []string) {
	for _, text := range all {
		if option, ok := strings.CutPrefix(text, optionSetting); ok {
			name, value, _ := strings.Cut(option, "=")
			s.Options.recordStart(map[string]string{name: value})
		}
		n, err := strconv.Atoi(strings.TrimPrefix(text, nodesSetting))
		if err == nil && n > 0 && n < len(s.sizes) {
			s.sizes[n].started = true
		}
	}
}

// Offers reports whether the search may choose this value of an option.
func (o Options) Offers(name, value string) bool {
	offered := []map[string]string{o.base, o.quick}
	for _, v := range o.variants {
		offered = append(offered, v.Options, v.Quick)
	}
	return slices.Contains(o.lists[name], value) ||
		slices.ContainsFunc(offered, func(options map[string]string) bool {
			v, has := options[name]
			return has && v == value
		})
}
