package docker

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/system"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// Finding is the result of one check of `raftcheck doctor`.
type Finding struct {
	// Name is what was checked.
	Name string `json:"name"`
	// OK says that it works.
	OK bool `json:"ok"`
	// Optional says that runs are possible without it.
	Optional bool `json:"optional,omitempty"`
	// Detail is what was found: a version, or why it does not work.
	Detail string `json:"detail"`
	// Hint is what to do about it; empty if it works.
	Hint string `json:"hint,omitempty"`
}

// Examine checks what the engine supports. toolImage builds the image of the agent. Examine runs an
// agent to see what the engine's kernel allows, and removes it again.
func (e *Engine) Examine(ctx context.Context, toolImage func(context.Context) (string, error),
) []Finding {
	where := e.Host
	if e.Context != "" {
		where += fmt.Sprintf(" (context %q)", e.Context)
	}
	findings := []Finding{{Name: "Docker engine", OK: true,
		Detail: fmt.Sprintf("%s at %s, API %s (using %s), %s/%s, kernel %s", e.Version, where,
			e.API, e.Speaks, e.OS, e.Arch, e.Kernel)}}
	findings = append(findings, e.examineHost(ctx)...)
	image, err := toolImage(ctx)
	if err != nil {
		return append(findings,
			failedFinding("tool image", err, "faults and clients need the tool image"))
	}
	findings = append(findings, Finding{Name: "tool image", OK: true, Detail: image})
	capabilities, err := e.probe(ctx, image)
	if err != nil {
		hint := "the fault agent needs the capabilities NET_ADMIN, NET_RAW, KILL and SYS_PTRACE"
		if errors.Is(err, context.DeadlineExceeded) {
			hint = fmt.Sprintf("the engine took more than %v; check the load on this machine",
				callTimeout)
		}
		return append(findings, failedFinding("fault agent", err, hint))
	}
	for _, a := range capabilities {
		findings = append(findings, OfAbility(a))
	}
	return findings
}

// OfAbility returns the finding for a capability that faults need.
func OfAbility(a wire.Ability) Finding {
	f := Finding{Name: a.Name, OK: a.Missing == "", Optional: true, Detail: "by " + a.Needs}
	if !f.OK {
		var reasons []string // a kernel may return the same error for each part of a rule
		for line := range strings.Lines(a.Missing) {
			if line = strings.TrimSpace(line); !slices.Contains(reasons, line) {
				reasons = append(reasons, line)
			}
		}
		f.Detail = strings.Join(reasons, "; ")
		f.Hint = "it requires " + a.Needs + "; faults that need it are skipped here"
	}
	return f
}

// cgroupCapabilities returns the capabilities that depend on the control groups of containers.
func cgroupCapabilities(info system.Info) []wire.Ability {
	freeze := wire.Ability{Name: wire.FreezeProcesses, Needs: "docker pause, control groups"}
	if info.CgroupDriver == "none" {
		freeze.Missing = "the engine has no control groups"
	}
	limit := wire.Ability{Name: wire.LimitNodes,
		Needs: "docker update, control groups for CPU time and memory"}
	if !canLimit(info) {
		limit.Missing = "the engine cannot limit both CPU time and memory"
	}
	return []wire.Ability{freeze, limit}
}

func canLimit(info system.Info) bool { return info.CPUCfsQuota && info.MemoryLimit }

// failedFinding returns the finding for an error. The hint of the error, if any, replaces hint.
func failedFinding(name string, err error, hint string) Finding {
	if engineErr, ok := errors.AsType[*Error](err); ok && engineErr.Advice != "" {
		hint = engineErr.Advice
	}
	return Finding{Name: name, Detail: err.Error(), Hint: hint}
}

func (e *Engine) examineHost(ctx context.Context) []Finding {
	var findings []Finding
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	info, err := e.cli.Info(ctx)
	if err != nil {
		findings = append(findings, failedFinding("engine info", err, "see what `docker info` says"))
	} else {
		findings = append(findings, Finding{Name: "cgroups", OK: info.CgroupVersion != "", Optional: true,
			Detail: fmt.Sprintf("version %s, driver %s", info.CgroupVersion, info.CgroupDriver)})
		findings = append(findings, Finding{Name: "size", OK: true,
			Detail: fmt.Sprintf("%d CPUs, %d MiB", info.NCPU, info.MemTotal>>20)})
		for _, a := range cgroupCapabilities(info) {
			findings = append(findings, OfAbility(a))
		}
	}
	findings = append(findings, examineGo(ctx), examineLogins(), e.examineBuilder())
	runs, err := e.Runs(ctx)
	if err != nil {
		return append(findings, failedFinding("runs left behind", err, "see what `docker ps -a` says"))
	}
	return append(findings, examineRuns(runs))
}

func examineGo(ctx context.Context) Finding {
	out, err := exec.CommandContext(ctx, "go", "version").Output()
	if err != nil {
		return Finding{Name: "Go toolchain", Optional: true, Detail: err.Error(),
			Hint: "install Go to build raftnode from source, or name an image with --image"}
	}
	return Finding{Name: "Go toolchain", OK: true, Optional: true,
		Detail: strings.TrimSpace(string(out))}
}

// examineBuilder reports which builder builds Dockerfiles.
func (e *Engine) examineBuilder() Finding {
	f := Finding{Name: "BuildKit", OK: e.hasBuildKit(), Optional: true, Detail: "for --dockerfile"}
	switch {
	case f.OK:
	case e.podman:
		f.Detail = "this is Podman, which uses its own builder"
	default:
		f.Detail = envBuildKit + " is 0: the classic builder supports neither COPY --chmod nor TARGETARCH"
		f.Hint = "unset " + envBuildKit
	}
	return f
}

func examineRuns(runs []Run) Finding {
	var dead, kept, living int
	for _, r := range runs {
		switch {
		case r.Keep:
			kept++
		case r.Alive:
			living++
		default:
			dead++
		}
	}
	f := Finding{Name: "runs on the engine", OK: dead == 0, Optional: true,
		Detail: fmt.Sprintf("%d running, %d kept, %d left behind", living, kept, dead)}
	if dead > 0 {
		f.Hint = "raftcheck cleanup"
	}
	return f
}
