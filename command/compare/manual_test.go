package compare

import (
	"reflect"
	"testing"

	"github.com/raftcheck/raftcheck/internal/testkit/manualtest"
)

func TestManualListsTheFieldsOfAComparison(t *testing.T) {
	manualtest.Read(t, "../../docs/reference/REPORT_JSON.md", "Comparisons", "Coverage").
		CheckJSON(t, reflect.TypeFor[comparison](), "old_build", "new_build")
}
