package compose

import (
	"strings"
	"testing"
)

func TestEveryFileIsDecodedWithoutGuessing(t *testing.T) {
	read := func(name, text string) (env map[string]string, err error) {
		files := map[string]string{".env": "A=1\n", "a.env": "B=2\n", "compose.yml": "services: " +
			"{a: {image: store, env_file: a.env, environment: {A: '${A}'}, volumes: [/data]}}\n"}
		files[name] = text
		c, err := Read(t.Context(), Request{Files: []string{project(t, files)},
			Kinds: []Kind{{Services: []string{"a"}}}})
		if err != nil {
			return nil, err
		}
		return c.Nodes[0].Env, nil
	}
	for _, name := range []string{".env", "a.env", "compose.yml"} {
		_, err := read(name, "\nA=B\xfcro\n")
		if want := name + ": line 2: this is not UTF-8"; err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	for name, key := range map[string]string{".env": "A", "a.env": "B"} {
		if env, err := read(name, "\xff\xfe"+key+"\x00=\x00\xfc\x00"); err != nil || env[key] != "ü" {
			t.Errorf("%s in UTF-16: got %q, %v", name, env, err)
		}
	}
}
