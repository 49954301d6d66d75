package run

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/raftcheck/raftcheck/harness/store"
)

// noticeStart is the beginning of every result of [PlantedNotice].
const noticeStart = "raftcheck planted misbehaviour in this run"

// PlantedNotice returns the sentence at the top of all files and reports of a control: a run in
// which raftcheck simulates a bug to show that it would be detected. It returns "" if control is
// empty.
func PlantedNotice(control string) string {
	if control == "" {
		return ""
	}
	return fmt.Sprintf("%s (control %s); that is no bug of the store", noticeStart, control)
}

// saveNotice writes the notice, if there is one, to the run's directory, so that bundles of the run
// include it.
func (r *activeRun) saveNotice(notice string) error {
	if notice == "" {
		return nil
	}
	return r.dir.Write(store.PlantedFile, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, notice)
		return err
	})
}

// NoticeComment returns a notice as the first line of a history in one of Jepsen's formats, which
// have no header. It returns "" if notice is empty.
func NoticeComment(notice string) string {
	if notice == "" {
		return ""
	}
	return "; " + strings.Join(strings.Fields(notice), " ") + "\n"
}

// noticeIn returns the notice of a file that begins with a [NoticeComment], or else "".
func noticeIn(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return "" // a pipe cannot be read again
	}
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, 512)) // the importer has reported any read error
	line, _, _ := strings.Cut(string(head), "\n")
	if !strings.HasPrefix(line, "; "+noticeStart) {
		return ""
	}
	return strings.TrimSpace(line[1:])
}
