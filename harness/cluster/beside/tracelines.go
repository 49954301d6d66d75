package beside

import (
	"fmt"
	"path"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// UpgradeLine returns the log line that marks where a node starts to run the upgraded build. The
// line has the format of a trace event: readers of the node's trace must know of the upgrade, since
// the two builds may write different events.
func UpgradeLine(id sut.NodeID, image string) string {
	return fmt.Sprintf("{\"seq\":1,\"node\":%q,\"ev\":\"upgraded\",\"detail\":%q}\n", id,
		path.Base(image))
}

// DamageLine returns the log line that marks where a node starts on damaged files or, if damaged is
// false, on repaired files.
func DamageLine(id sut.NodeID, damaged bool) string {
	ev := "repaired"
	if damaged {
		ev = "damaged"
	}
	return fmt.Sprintf("{\"seq\":1,\"node\":%q,\"ev\":%q}\n", id, ev)
}
