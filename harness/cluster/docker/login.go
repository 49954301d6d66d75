package docker

import (
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"

	"github.com/distribution/reference"
	"github.com/docker/cli/cli/config/configfile"
	"github.com/docker/cli/cli/config/types"
	"github.com/docker/docker/api/types/registry"
)

// hubKey is the key of Docker Hub in the logins of `docker login`.
const hubKey = "https://index.docker.io/v1/"

// helperPrefix is the prefix of the names of credential helpers, programs that store passwords.
const helperPrefix = "docker-credential-"

// loginFor returns the login from `docker login` or a credential helper for the registry of an
// image, in the format of the engine; empty if there is none.
func loginFor(image string) (string, error) {
	named, err := reference.ParseNormalizedNamed(image)
	if err != nil {
		return "", nil //nolint:nilerr // an image ID has no registry
	}
	host := reference.Domain(named)
	if host == "docker.io" {
		host = hubKey
	}
	auth, err := dockerConfig().GetAuthConfig(host)
	if err != nil {
		return "", fmt.Errorf("read the login for %s: %w", reference.Domain(named), err)
	}
	if auth == (types.AuthConfig{}) || auth == (types.AuthConfig{ServerAddress: host}) {
		return "", nil
	}
	return registry.EncodeAuthConfig(engineLogin(auth))
}

// logins returns all logins from `docker login` and credential helpers, by registry. A build may
// need any of them.
func logins() (map[string]registry.AuthConfig, error) {
	cfg := dockerConfig()
	// The library would print a message for every missing helper. The doctor reports them instead.
	maps.DeleteFunc(cfg.CredentialHelpers, func(_, helper string) bool {
		_, err := exec.LookPath(helperPrefix + helper)
		return err != nil
	})
	all, err := cfg.GetAllCredentials()
	if err != nil {
		return nil, fmt.Errorf("read the registry logins: %w", err)
	}
	out := make(map[string]registry.AuthConfig, len(all))
	for host, auth := range all {
		out[host] = engineLogin(auth)
	}
	return out, nil
}

// engineLogin converts a login to the type of the engine's API. It copies each field, since the two
// types have the same fields only if docker/cli and docker/docker have the same version.
func engineLogin(a types.AuthConfig) registry.AuthConfig {
	return registry.AuthConfig{Username: a.Username, Password: a.Password, Auth: a.Auth,
		ServerAddress: a.ServerAddress, IdentityToken: a.IdentityToken, RegistryToken: a.RegistryToken}
}

// examineLogins reports the registries with a login, and credential helpers that are missing.
func examineLogins() Finding {
	f := Finding{Name: "registry logins", OK: true, Optional: true}
	cfg := dockerConfig()
	var missing []string
	for _, helper := range helpersOf(cfg) {
		if _, err := exec.LookPath(helperPrefix + helper); err != nil {
			missing = append(missing, helperPrefix+helper)
		}
	}
	all, err := logins()
	if err != nil {
		err = errors.Unwrap(err)
	}
	var hosts []string
	for host := range all {
		hosts = append(hosts, strings.TrimSuffix(strings.TrimPrefix(host, "https://"), "/v1/"))
	}
	slices.Sort(hosts)
	f.Detail = "none"
	if len(hosts) > 0 {
		f.Detail = strings.Join(hosts, ", ")
	}
	switch {
	case len(missing) > 0:
		f.OK = false
		f.Detail = fmt.Sprintf("%s names the credential helper %s, which is not installed",
			cfg.Filename, strings.Join(missing, " and "))
		f.Hint = "install it, or remove it from that file and log in again: docker login"
	case err != nil:
		f.OK = false
		f.Detail = err.Error()
		f.Hint = "see what `docker login` says"
	}
	return f
}

// helpersOf returns the configured credential helpers, without duplicates.
func helpersOf(cfg *configfile.ConfigFile) []string {
	var names []string
	if cfg.CredentialsStore != "" {
		names = append(names, cfg.CredentialsStore)
	}
	for _, name := range cfg.CredentialHelpers {
		names = append(names, name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
