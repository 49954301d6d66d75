package beside

import (
	"fmt"
	"path"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// UpgradeLine returns the log line that marks the start of another build. It is an event of the
// node's trace, since builds may write different events.
func UpgradeLine(id sut.NodeID, image string) string {
	return fmt.Sprintf("{\"seq\":1,\"node\":%q,\"ev\":\"upgraded\",\"detail\":%q}\n", id,
		path.Base(image))
}

// DamageLine returns the log line that precedes the first process on damaged files, or the first
// process after their repair.
func DamageLine(id sut.NodeID, damaged bool) string {
	ev := "repaired"
	if damaged {
		ev = "damaged"
	}
	return fmt.Sprintf("{\"seq\":1,\"node\":%q,\"ev\":%q}\n", id, ev)
}
