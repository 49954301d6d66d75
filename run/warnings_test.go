package run

import (
	"log/slog"
	"strings"
	"testing"
)

func TestWarningsArePlainLinesWithoutSecrets(t *testing.T) {
	var out strings.Builder
	log := slog.New(userHandler(&out, slog.LevelWarn, newSecretFilter("opensesame")))
	log.Info("hidden")
	log.With("node", "n1").Warn("no status", "error", `bad token "opensesame"`)
	if want := "warning: no status (node n1): bad token \"[secret]\"\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}
