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
