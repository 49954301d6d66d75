package pod

import (
	"strings"
	"testing"
)

func TestReportsOfSanitizersGoToTheLog(t *testing.T) {
	own := map[string]string{"ASAN_OPTIONS": "log_path=/a:detect_leaks=0", "UBSAN_OPTIONS": "",
		"MODE": "fast"}
	image := []string{"ASAN_OPTIONS=verbosity=1", "UBSAN_OPTIONS=verbosity=1", "GORACE=log_path=/b"}
	env := Env(own, image)
	for name, want := range map[string]string{
		"ASAN_OPTIONS":  "log_path=/a:detect_leaks=0 log_path=stderr",
		"UBSAN_OPTIONS": "log_path=stderr",
		"GORACE":        "log_path=/b log_path=stderr",
		"TSAN_OPTIONS":  "log_path=stderr",
		"MODE":          "fast",
	} {
		if env[name] != want {
			t.Errorf("%s: got %q, want %q", name, env[name], want)
		}
	}
}

func TestLeaksAreCheckedOnlyOnRequest(t *testing.T) {
	const off = "leak_check_at_exit=0 "
	for variable, want := range map[string]string{
		"MODE=detect_leaks=1":               off + "log_path=stderr",
		"ASAN_OPTIONS=verbosity=1":          off + "log_path=stderr",
		"LSAN_OPTIONS=include=/options":     off + "include=/options log_path=stderr",
		"LSAN_OPTIONS=detect_leaks=1":       "detect_leaks=1 log_path=stderr",
		"ASAN_OPTIONS=a=1:detect_leaks=1":   "log_path=stderr",
		"HWASAN_OPTIONS=detect_leaks=1":     "log_path=stderr",
		"ASAN_OPTIONS=leak_check_at_exit=1": "log_path=stderr",
	} {
		name, value, _ := strings.Cut(variable, "=")
		own, inherited := Env(map[string]string{name: value}, nil), Env(nil, []string{variable})
		if own["LSAN_OPTIONS"] != want || inherited["LSAN_OPTIONS"] != want {
			t.Errorf("%s: got %q and %q, want %q", variable, own["LSAN_OPTIONS"],
				inherited["LSAN_OPTIONS"], want)
		}
	}
}
