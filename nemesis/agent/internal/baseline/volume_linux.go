package baseline

import "strings"

// volume is the recorded state of a node's data volume. It is read through the agent's own mount,
// because other mounts may hide parts of the volume in the node's container. The node can still
// write to these parts when the fault-injecting disk is mounted on top.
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

// rebase replaces the prefix oldDir with newDir in each path. It drops paths outside oldDir.
func rebase(paths []string, oldDir, newDir string) (moved []string) {
	for _, p := range paths {
		if strings.HasPrefix(p+"/", oldDir+"/") {
			moved = append(moved, newDir+p[len(oldDir):])
		}
	}
	return moved
}
