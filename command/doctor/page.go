package doctor

import (
	"cmp"
	_ "embed" // for the template
	"fmt"
	"html/template"
	"io"
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/command/doctor/internal/survey"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

//go:embed page.html
var pageLayout string

// requestRow is a row in the page's table of the store's own requests.
type requestRow struct{ Name, Kind, Succeeded, Follower, Refusal string }

// writePage writes the page with a summary, the table of requests, and details.
func (sc *SystemCheck) writePage(path string, summary, details []block) error {
	t, err := template.New("").Parse(pageLayout)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o755)
	}
	if err != nil {
		return err
	}
	return output.Write(path, func(w io.Writer) error {
		return t.Execute(w, map[string]any{"System": sc.spec.Config.System, "Summary": summary,
			"Requests": sc.requests.rows(), "Details": details})
	})
}

// rows returns the table of the requests. rc may be nil.
func (rc *requestCheck) rows() (all []requestRow) {
	if rc == nil {
		return nil
	}
	for _, r := range rc.section.Requests {
		row := requestRow{Name: r.Name, Kind: "write", Refusal: cmp.Or(r.WhyNot, r.Refusal)}
		if r.IsRead {
			row.Kind = "read"
		}
		if found := cmp.Or(rc.survey, &survey.Result{}).Row(r.Name); found != nil {
			row.Succeeded = fmt.Sprintf("%d of %d", found.Succeeded, found.Sent)
			row.Follower, row.Refusal = string(found.Follower), cmp.Or(found.TypicalRefusal(), r.Refusal)
		}
		all = append(all, row)
	}
	return all
}
