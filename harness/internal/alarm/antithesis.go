package alarm

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
)

// assertion is an assertion as the SDKs of Antithesis write it to ANTITHESIS_SDK_LOCAL_OUTPUT.
type assertion struct {
	Type    string `json:"assert_type"`
	Message string `json:"message"`
	// Hit is false in lines that only declare an assertion.
	Hit       bool  `json:"hit"`
	MustHit   *bool `json:"must_hit"`
	Condition *bool `json:"condition"`
	Location  struct {
		File string `json:"file"`
		Line int    `json:"begin_line"`
	} `json:"location"`
}

// failedAssertion reports whether a line says that an "always" was false, or that an "unreachable"
// was reached. Other assertions are about coverage, which a single run need not achieve.
func failedAssertion(line []byte) (a assertion, failed bool) {
	if !bytes.Contains(line, []byte(`"antithesis_assert"`)) {
		return a, false
	}
	var wrapped struct {
		Assertion assertion `json:"antithesis_assert"`
	}
	if json.Unmarshal(line, &wrapped) != nil {
		return a, false
	}
	a = wrapped.Assertion
	isFalse := func(b *bool) bool { return b != nil && !*b }
	return a, a.Hit && (a.Type == "always" && isFalse(a.Condition) ||
		a.Type == "reachability" && isFalse(a.MustHit))
}

// String describes a failed assertion.
func (a assertion) String() string {
	text := fmt.Sprintf("always %q is false", a.Message)
	if a.Type != "always" {
		text = fmt.Sprintf("unreachable %q was reached", a.Message)
	}
	if a.Location.File != "" {
		text += fmt.Sprintf(" at %s:%d", path.Base(a.Location.File), a.Location.Line)
	}
	return text
}
