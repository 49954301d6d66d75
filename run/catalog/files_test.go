package catalog

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
)

func TestSavedSettingsOpenASystemWithoutItsFiles(t *testing.T) {
	cfg := config.Config{System: "../../examples/etcd-grpc.yaml"}
	if _, _, err := (Catalog{}).ChooseSystem(&cfg); err != nil {
		t.Fatal(err)
	}
	raw, err := json.Marshal(cfg)
	if err != nil {
		t.Fatal(err)
	}
	var saved config.Config
	if err := json.Unmarshal(raw, &saved); err != nil {
		t.Fatal(err)
	}
	saved.System = filepath.Join(t.TempDir(), "gone.yaml")
	ref, _, err := (Catalog{}).ChooseSystem(&saved)
	if err != nil {
		t.Fatalf("a replay: %v", err)
	}
	if _, err := (Catalog{}).OpenSystem(ref); err != nil {
		t.Errorf("the client driver: %v", err)
	}
}
