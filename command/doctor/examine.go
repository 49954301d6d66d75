// Package doctor examines and cleans the machine on which raftcheck runs. [Examine] shows what the
// machine supports, [Measure] shows how long faults take on it, and [Cleanup] removes what
// interrupted runs left behind.
package doctor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/cluster/local"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/provision"
)

// Examine writes to w what this machine supports on each runtime. It returns an error if no run
// is possible.
func Examine(ctx context.Context, w io.Writer, log *slog.Logger) error {
	fmt.Fprintln(w, "runtime docker")
	onDocker := printFindings(w, dockerFindings(ctx, log))
	fmt.Fprintln(w, "\nruntime local")
	onLocal := printFindings(w, localFindings(ctx, log))
	switch {
	case onDocker && onLocal:
		fmt.Fprintln(w, "\nruns are possible on docker and local")
	case onDocker:
		fmt.Fprintln(w, "\nruns are possible on docker")
	case onLocal:
		fmt.Fprintln(w, "\nruns are possible on local")
	default:
		return errors.New("no runtime works on this machine; see the lines marked \"no\"")
	}
	fmt.Fprintln(w, "next, describe your store: raftcheck init docker-compose.yml > store.yaml")
	return nil
}

func dockerFindings(ctx context.Context, log *slog.Logger) []docker.Finding {
	e, err := docker.Connect(ctx, log)
	if err != nil {
		return []docker.Finding{{Name: "Docker engine", Detail: err.Error(), Hint: exit.HintOf(err)}}
	}
	defer e.Close()
	return e.Examine(ctx, func(ctx context.Context) (string, error) {
		return provision.ToolImage(ctx, e, "")
	})
}

func localFindings(ctx context.Context, log *slog.Logger) []docker.Finding {
	cfg := provision.LocalConfig(log)
	cfg.Guardian = nil
	capabilities, err := local.New(cfg).Probe(ctx)
	f := docker.Finding{Name: "namespaces", OK: err == nil, Detail: "can be created, as root"}
	if os.Geteuid() != 0 {
		f.Detail = "can be created, in a user namespace"
	}
	if err != nil {
		f.Detail, f.Hint = err.Error(), exit.HintOf(err)
	}
	all := []docker.Finding{f}
	for _, a := range capabilities {
		all = append(all, docker.OfAbility(a))
	}
	return all
}

// printFindings writes the findings to w, and reports whether runs are possible.
func printFindings(w io.Writer, findings []docker.Finding) (possible bool) {
	possible = true
	for _, f := range findings {
		verdict := "ok"
		if !f.OK {
			verdict = "no"
			if !f.Optional {
				possible = false
			}
		}
		fmt.Fprintf(w, findingLine, verdict, f.Name, f.Detail)
		if f.Hint != "" {
			fmt.Fprintf(w, "    hint: %s\n", f.Hint)
		}
	}
	if possible {
		printFaults(w, findings)
	}
	return possible
}

// findingLine has columns for the result, the subject and the reason.
const findingLine = "%-3s %-28s %s\n"

// printFaults writes to w which faults the findings allow: a line for each family of faults, and a
// line for each unsupported fault.
func printFaults(w io.Writer, findings []docker.Finding) {
	fmt.Fprintln(w, "faults")
	for all := (nemesis.Catalog{}).Faults(); len(all) > 0; {
		family, n := all[0].Family(), 0
		var missing []string // a reason for each unsupported fault
		var lines strings.Builder
		for ; n < len(all) && all[n].Family() == family; n++ {
			f := all[n]
			var unmetNeeds []string
			for _, found := range findings {
				if !found.OK && slices.Contains(nemesis.Needs(f), found.Name) {
					unmetNeeds = append(unmetNeeds, found.Name)
				}
			}
			if unmetNeeds != nil {
				why := "needs: " + strings.Join(unmetNeeds, ", ")
				missing = append(missing, why)
				fmt.Fprintf(&lines, findingLine, "no", f.Name(), why)
			}
		}
		all = all[n:]
		if len(missing) == n && len(slices.Compact(missing)) == 1 {
			fmt.Fprintf(w, findingLine, "no", family, missing[0])
			continue
		}
		if n > len(missing) {
			fmt.Fprintf(w, findingLine, "ok", family, fmt.Sprintf("%d of %d", n-len(missing), n))
		}
		fmt.Fprint(w, lines.String())
	}
}
