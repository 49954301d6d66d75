package nemesis

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestWritePlanRoundTrip(t *testing.T) {
	faults, err := Catalog{}.Select([]string{"all"}, 5)
	if err != nil {
		t.Fatal(err)
	}
	w := wishes()
	w.Faults, w.TimeLimit, w.KeepMajority = faults, 5*time.Minute, true
	plan, err := Plan(w, rand.New(rand.NewPCG(1, 2)))
	if err != nil {
		t.Fatal(err)
	}
	plan.Steps[1].Target = "minority=n1+n4"
	plan.Steps[2].On, plan.Steps[2].Within = "become_leader", time.Second
	plan.Steps[4].During, plan.Steps[4].Within = "catch_up", time.Second
	plan.Steps[4].Scenario = "a: b"
	plan.Steps[3].Chosen = Choices{"nodes": []byte(`["n2"]`),
		"0/link": []byte(`{"delay_ns":137000000,"loss":0.25}`)}
	var file bytes.Buffer
	if err := plan.WritePlan(&file, "a comment"); err != nil {
		t.Fatal(err)
	}
	got, err := Catalog{}.ReadPlan(&file, w.TimeLimit, 5, nil)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(got, plan.Number()); d != "" {
		t.Errorf("(-got +want)\n%s", d)
	}
}
