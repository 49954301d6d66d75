package baseline

import "strings"

// volume is the recorded state of a node's data volume, as the agent's own mount shows it. In the
// container, other mounts may hide parts of the volume, to which the node still writes when a disk
// for faults covers those mounts.
type volume struct {
	dir        string // in the agent's container
	mountPoint string // in the node's container
	trees      *trees
}

// recordVolume records a volume. save has paths in the node's container.
func recordVolume(dir, mountPoint string, save []string) (*volume, error) {
	t, err := recordTrees([]string{dir}, nil, rebase(save, mountPoint, dir))
	return &volume{dir, mountPoint, t}, err
}

// restore restores the volume, and returns the paths in the node's container for which that failed.
func (v *volume) restore() []string { return rebase(v.trees.restore(v.dir), v.dir, v.mountPoint) }

// rebase returns the paths that are in the directory from, as paths in the directory to.
func rebase(paths []string, from, to string) (moved []string) {
	for _, p := range paths {
		if strings.HasPrefix(p+"/", from+"/") {
			moved = append(moved, to+p[len(from):])
		}
	}
	return moved
}
