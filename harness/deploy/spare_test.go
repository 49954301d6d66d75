package deploy

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestASpareHasItsOwnFilesAndVolumes(t *testing.T) {
	node := func(number, key string) Service {
		return Service{Name: "db" + number,
			Files: []File{{Path: "/db" + number + ".conf", Content: "id=" + number + "\nsize=2"}},
			Volumes: []Volume{{Name: "shared", Path: "/s"}, {Name: "db" + number + ":/c", Path: "/c",
				Files: []File{{Path: "/id", Content: number}, {Path: "/key", Content: key}}}}}
	}
	c := Cluster{Nodes: []Service{node("1", "red"), node("2", "blue")}, Counts: []int{2}}
	got, unclear := c.Spare(3, netip.Addr{})
	want := node("3", "blue")
	if diff := cmp.Diff(got.Files, want.Files) + cmp.Diff(got.Volumes, want.Volumes) +
		cmp.Diff(unclear, Unclear{Files: []string{"/c/key"}}); diff != "" {
		t.Error(diff)
	}
}
