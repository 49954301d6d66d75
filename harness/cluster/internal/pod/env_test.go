package pod

import "testing"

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
