package main

import (
	"archive/zip"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
)

// workflow is the workflow of the current run, as GitHub's REST API shows it.
type workflow struct {
	repoURL, token, runID, defaultBranch string
}

type workflowRun struct {
	ID         int64  `json:"id"`
	WorkflowID int64  `json:"workflow_id"`
	Branch     string `json:"head_branch"`
	// The repositories differ for a pull request from a fork.
	Repository struct{ ID int64 } `json:"repository"`
	Head       struct{ ID int64 } `json:"head_repository"`
}

type artifact struct {
	ID      int64  `json:"id"`
	Name    string `json:"name"`
	Expired bool   `json:"expired"`
}

// restore copies the state in the folder of the newest artifact that has any to out. It reports
// whether the workflow has run before. Like the cache, it prefers the branch of the current run to
// the default branch, and uses no other.
func (w workflow) restore(ctx context.Context, name, folder, out string) (hasRun bool, err error) {
	var current workflowRun
	if err := w.get(ctx, "/runs/"+w.runID, into(&current)); err != nil {
		return false, err
	}
	for _, branch := range slices.Compact([]string{current.Branch,
		cmp.Or(w.defaultBranch, current.Branch)}) {
		var list struct {
			Runs []workflowRun `json:"workflow_runs"` // the newest first
		}
		if err := w.get(ctx, fmt.Sprintf("/workflows/%d/runs?per_page=100&branch=%s", current.WorkflowID,
			url.QueryEscape(branch)), into(&list)); err != nil {
			return false, err
		}
		for _, r := range list.Runs {
			if r.Head != r.Repository { // anybody can name a fork's branch and artifact like ours
				continue
			}
			hasRun = hasRun || r.ID < current.ID
			if found, err := w.restoreFrom(ctx, r, name, folder, out); found || err != nil {
				return true, err
			}
		}
	}
	return hasRun, nil
}

// restoreFrom is [workflow.restore] for one run, whose last attempt counts. It reports whether the
// run has any state.
func (w workflow) restoreFrom(
	ctx context.Context, r workflowRun, name, folder, out string,
) (found bool, err error) {
	var list struct{ Artifacts []artifact }
	err = w.get(ctx, fmt.Sprintf("/runs/%d/artifacts?per_page=100", r.ID), into(&list))
	slices.SortFunc(list.Artifacts, func(a, b artifact) int { return cmp.Compare(b.ID, a.ID) })
	isOurs := regexp.MustCompile(`^` + regexp.QuoteMeta(name) + `-\d+$`)
	for _, a := range list.Artifacts {
		if err == nil && !found && !a.Expired && isOurs.MatchString(a.Name) {
			err = w.get(ctx, fmt.Sprintf("/artifacts/%d/zip", a.ID), func(r io.Reader) (err error) {
				found, err = unpack(r, folder, out)
				return err
			})
		}
	}
	return found, err
}

// get passes the body of a resource of the API to read.
func (w workflow) get(ctx context.Context, resource string, read func(io.Reader) error) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, w.repoURL+"/actions"+resource, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+w.token) // a redirect to another host drops it
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("get %s: %s", req.URL, resp.Status)
	}
	return read(resp.Body)
}

func into(v any) func(io.Reader) error {
	return func(r io.Reader) error { return json.NewDecoder(r).Decode(v) }
}

// unpack copies suite.json and open/ from a folder of a zip file to out, and reports whether there
// was either. It leaves out the reports, which the night would take for the user's own files.
func unpack(r io.Reader, folder, out string) (found bool, err error) {
	file, err := os.CreateTemp("", "raftcheck-artifact")
	if err != nil {
		return false, err
	}
	defer func() { _ = os.Remove(file.Name()) }() // the runner removes its temporary files too
	defer file.Close()
	size, err := io.Copy(file, r)
	if err != nil {
		return false, err
	}
	archive, err := zip.NewReader(file, size)
	if err != nil {
		return false, err
	}
	state, err := fs.Sub(archive, path.Clean(folder))
	if err != nil {
		return false, err
	}
	names, _ := fs.Glob(state, "open/*") // the pattern is valid
	for _, name := range append(names, "suite.json") {
		text, err := fs.ReadFile(state, name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		target := filepath.Join(out, name)
		if err := cmp.Or(err, os.MkdirAll(filepath.Dir(target), 0o750)); err != nil {
			return false, err
		}
		if err := os.WriteFile(target, text, 0o600); err != nil {
			return false, err
		}
		found = true
	}
	return found, nil
}
