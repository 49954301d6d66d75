package docker

import "testing"

func TestTheReaperGetsTheSocketOfTheEnginesMachine(t *testing.T) {
	t.Setenv(envSocketOverride, "")
	for _, c := range []struct {
		engine *Engine
		want   string
	}{
		{&Engine{Host: "unix:///run/user/1000/docker.sock"}, "/run/user/1000/docker.sock"},
		{&Engine{Host: "ssh://builder"}, engineSocket},
		{&Engine{Host: "unix:///Users/a/.docker/run/docker.sock", desktop: true}, engineSocket},
	} {
		if got := c.engine.socket(); got != c.want {
			t.Errorf("%s: got %s, want %s", c.engine.Host, got, c.want)
		}
	}
}
