package catalog

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
)

const store = `
name: store
options: {token: "", user: "env:STORE_USER", reads: all}
%s
port: 9000
headers: {Authorization: 'Basic {{b64 (printf "%%s:%%s" .Options.user .Options.token)}}'}
get: {path: /, answers: [{is: ok}]}
put: {method: PUT, path: /, answers: [{is: ok}]}
`

// chosen calls Choose for the test store with the given options.
func chosen(
	t *testing.T, secret string, options map[string]string,
) (*config.Config, string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "store.yaml")
	if err := os.WriteFile(path, fmt.Appendf(nil, store, secret), 0o644); err != nil {
		t.Fatal(err)
	}
	cfg := &config.Config{System: path, SystemOptions: options}
	ref, _, err := (Catalog{}).ChooseSystem(cfg)
	return cfg, ref.Options["token"], err
}

func TestSecretOptionsAreNotInTheSettings(t *testing.T) {
	t.Setenv("STORE_USER", "ann")
	t.Setenv("STORE_TOKEN", "s3cret")
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("s3cret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, secret := range []string{"", "secret: [user]", "secret: []", "secret: [token, user]"} {
		for given, saved := range map[string]string{
			"s3cret": "env:RAFTCHECK_OPTION_TOKEN", "env:STORE_TOKEN": "env:STORE_TOKEN",
			"file:" + file: "file:" + file,
		} {
			options := map[string]string{"token": given, "reads": "leader"}
			cfg, token, err := chosen(t, secret, options)
			if err != nil || token != "s3cret" || cfg.SystemOptions["token"] != saved ||
				cfg.SystemOptions["reads"] != "leader" || options["token"] != given {
				t.Errorf("%s: the system gets %q, and %v is saved: %v", given, token, cfg.SystemOptions, err)
			}
			raw, err := json.Marshal(cfg)
			if printed := fmt.Sprintf("%s %+v %#v", raw, *cfg, *cfg); err != nil ||
				strings.Contains(printed, "s3cret") || strings.Contains(printed, "ann\"") {
				t.Errorf("%s: the settings print as %s: %v", given, printed, err)
			}
			again := *cfg // in the same process, the value is known
			ref, _, err := (Catalog{}).ChooseSystem(&again)
			if err != nil || ref.Options["token"] != "s3cret" {
				t.Errorf("%s: chosen again: %v, %v", given, ref.Options, err)
			}
		}
	}
}

func TestASavedRunAsksForItsSecrets(t *testing.T) {
	t.Setenv("STORE_USER", "ann")
	saved := map[string]string{"token": "env:RAFTCHECK_OPTION_TOKEN"}
	_, _, err := chosen(t, "", saved)
	if err == nil || !strings.Contains(err.Error(), "RAFTCHECK_OPTION_TOKEN, but that variable") {
		t.Errorf("got %v", err)
	}
	t.Setenv("RAFTCHECK_OPTION_TOKEN", "s3cret")
	if _, token, err := chosen(t, "", saved); err != nil || token != "s3cret" {
		t.Errorf("got %q, %v", token, err)
	}
}

func TestOnlyOptionsCanBeSecret(t *testing.T) {
	if _, _, err := chosen(t, "secret: [tokn]", nil); err == nil ||
		!strings.Contains(err.Error(), `secret: "tokn" is not among the options`) {
		t.Errorf("got %v", err)
	}
}

// withOption chooses a store that has the given keys, with one option from the command line.
func withOption(t *testing.T, keys, name, value string) (_ config.Config, sent string) {
	t.Helper()
	cfg := config.Config{System: "s.yaml", SystemOptions: map[string]string{name: value},
		SystemSpec: fmt.Sprintf(`name: store
port: 9000
options: {%s: default}
get: {path: /, answers: [{is: ok}]}
put: {method: PUT, path: /, answers: [{is: ok}]}
%s`, name, keys)}
	ref, _, err := (Catalog{}).ChooseSystem(&cfg)
	if err != nil {
		t.Fatal(err)
	}
	return cfg, ref.Options[name]
}

func TestASourceIsAlwaysRead(t *testing.T) {
	for _, c := range []struct {
		option, variable, value string
		isHidden                bool
	}{
		{"tenant", "V", "hunter2", true},
		{"api_key", "V", "123456", true},
		{"pin", "DB_PASSWORD", "123456", true},
		{"token_ttl", "V", "3600", false},
		{"sync", "V", "true", false},
		{"mode", "V", "default", false},
	} {
		t.Setenv(c.variable, c.value)
		cfg, sent := withOption(t, "", c.option, "env:"+c.variable)
		if sent != c.value || cfg.SystemOptions[c.option] != "env:"+c.variable ||
			(len(cfg.Secrets) > 0) != c.isHidden {
			t.Errorf("%+v: sent %q, saved %v, and hid %v", c, sent, cfg.SystemOptions, cfg.Secrets)
		}
		if _, s, err := (Catalog{}).ChooseSystem(&cfg); err != nil || !IsSecret(cfg, s, c.option) {
			t.Errorf("%+v: the option is not secret when it is chosen again (%v)", c, err)
		}
	}
}

func TestAnOptionIsSecretByEitherName(t *testing.T) {
	const login = "init: {path: /login, answers: [{is: ok}], body: '%s'}"
	for _, c := range []struct {
		keys, option, value string
		isSecret            bool
	}{
		{"", "api_key", "hunter2", true},
		{"", "password_of_ann", "tiger", true},
		{`headers: {X-API-Key: "{{.Options.a}}"}`, "a", "tiger", true},
		{`node: {env: {DB_PASSWORD: "{{.Options.a}}"}}`, "a", "tiger", true},
		{`node: {args: [--password, "{{.Options.a}}"]}`, "a", "tiger", true},
		{`transfer: {path: "/?x=1&token={{urlquery .Options.a}}", answers: [{is: ok}]}
status: {path: /, role: leader, answers: [{is: ok}]}`, "a", "tiger", true},
		{fmt.Sprintf(login, `{"password": {{json .Options.a}}}`), "a", "tiger", true},
		{fmt.Sprintf(login, `{{.Options.a}}`), "a", "tiger", true},
		{fmt.Sprintf(login, `{"user": {{json .Options.a}}}`), "a", "tiger", false},
		{fmt.Sprintf(login, `{"key": {{json .Options.a}}}`), "a", "tiger", false},
		{`node: {args: ["--initial-cluster-token={{.Options.a}}"]}`, "a", "etcd-1", false},
		{"", "token_ttl", "3600", false},
		{"", "ssh_key", "/keys/ann/.ssh/id", false},
		{"", "url", "file:///data", false},
		{"", "token", "default", false},
		{"quick: {token: tiger}", "token", "tiger", false},
	} {
		cfg, sent := withOption(t, c.keys, c.option, c.value)
		isSaved := cfg.SystemOptions[c.option] == c.value
		if sent != c.value || isSaved == c.isSecret || (len(cfg.Secrets) > 0) != c.isSecret {
			t.Errorf("%+v: sent %q, saved %v, and hid %v", c, sent, cfg.SystemOptions, cfg.Secrets)
		}
		if name := UnlistedOption(cfg, map[string]string{c.option: c.value}); name != "" {
			t.Errorf("%+v: a running cluster would refuse the option", c)
		}
	}
}
