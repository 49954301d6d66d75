package docker

import (
	"cmp"
	"os"
	"path/filepath"

	"github.com/docker/cli/cli/config"
	"github.com/docker/cli/cli/config/configfile"
	"github.com/docker/cli/cli/connhelper"
	"github.com/docker/docker/client"
)

const (
	envDockerContext = "DOCKER_CONTEXT"
	envDockerConfig  = config.EnvOverrideConfigDir
)

// address is where an engine may listen, and how to connect to it.
type address struct {
	// host has the format of DOCKER_HOST.
	host string
	// context is the Docker context that contains the address; empty for none.
	context string
	opts    []client.Opt
}

// addresses returns where an engine may listen, best first. Like the docker command it uses
// DOCKER_HOST or the current context; only if neither is set does it return several addresses to
// try.
func addresses() ([]address, error) {
	dockerHostMu.Lock()
	defer dockerHostMu.Unlock()
	if host := os.Getenv(client.EnvOverrideHost); host != "" {
		a, err := addressOf(host)
		return []address{a}, err
	}
	if name := currentContext(); name != "" {
		a, err := contextAddress(name)
		return []address{a}, err
	}
	hosts := []string{client.DefaultDockerHost}
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" {
		hosts = append(hosts, "unix://"+filepath.Join(dir, "docker.sock"))
	}
	if home, err := os.UserHomeDir(); err == nil {
		hosts = append(hosts, "unix://"+filepath.Join(home, ".docker", "run", "docker.sock"))
	}
	list := make([]address, len(hosts))
	for i, host := range hosts {
		list[i] = address{host: host, opts: []client.Opt{client.FromEnv, client.WithHost(host)}}
	}
	return list, nil
}

// addressOf returns the address for a value of DOCKER_HOST, with the certificates from the
// environment.
func addressOf(host string) (address, error) {
	a := address{host: host, opts: []client.Opt{client.FromEnv}}
	helper, err := connhelper.GetConnectionHelper(host)
	if err != nil {
		return a, &Error{Problem: "DOCKER_HOST is " + host, Err: err,
			Advice: "write it as unix:///PATH, tcp://HOST:PORT or ssh://USER@HOST"}
	}
	if helper != nil {
		a.opts = helperOptions(helper)
	}
	return a, nil
}

// helperOptions returns the options of a client that connects through ssh, which the Docker client
// itself does not support.
func helperOptions(helper *connhelper.ConnectionHelper) []client.Opt {
	return []client.Opt{client.WithHost(helper.Host), client.WithDialContext(helper.Dialer),
		client.WithVersionFromEnv()}
}

// currentContext returns the context that the docker command would use, or "" for the default.
func currentContext() string {
	name := cmp.Or(os.Getenv(envDockerContext), dockerConfig().CurrentContext)
	if name == "default" {
		return ""
	}
	return name
}

// configDir returns the directory of the docker command's settings, contexts and logins.
func configDir() string {
	if dir := os.Getenv(envDockerConfig); dir != "" {
		return dir
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(home, ".docker")
}

// dockerConfig returns the settings of the docker command. Like that command it ignores a file that
// cannot be read; the doctor reports it.
func dockerConfig() *configfile.ConfigFile {
	cfg, err := config.Load(configDir())
	if err != nil {
		return configfile.New(filepath.Join(configDir(), config.ConfigFileName))
	}
	return cfg
}
