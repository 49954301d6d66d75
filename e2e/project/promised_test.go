package project_test

import (
	"go/ast"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/program"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/raftchecktest"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/web"
	"github.com/raftcheck/raftcheck/linearizability"
	"github.com/raftcheck/raftcheck/linearizability/register"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

// The types that users' programs may name. Removing one needs an upgrade step in the changelog.
var _ func(
	program.System, program.With,
	check.Checker, check.Effect, check.Evidence, check.Exit, check.Finding, check.Input, check.Kind,
	check.LogQuote, check.Outage, check.Promises, check.Response, check.Result, check.Validity,
	check.WrongResult,
	cluster.Actions, cluster.Cluster, cluster.Exit, cluster.Host, cluster.Pace, cluster.Signal,
	cluster.State,
	generator.Func, generator.Generator, generator.State,
	history.Attached, history.Build, history.Call, history.Effect, history.Fault, history.FormatError,
	history.Groups, history.Harms, history.Header, history.History, history.KeyCalls, history.Kinds,
	history.Op, history.Ops, history.Process, history.Reader, history.Redirect, history.Type,
	raftchecktest.Config, raftchecktest.Count, raftchecktest.Fault, raftchecktest.Figures,
	raftchecktest.Finding, raftchecktest.Property, raftchecktest.Report, raftchecktest.RunInfo,
	raftchecktest.Verdict,
	sut.Ability, sut.Able, sut.Acquainted, sut.AlarmPattern, sut.Alarming, sut.Alarms, sut.Appender,
	sut.AtomicRanger, sut.Bounded, sut.Builder, sut.CASResult, sut.Command, sut.CompactedError,
	sut.Condition, sut.Conditional, sut.Conn, sut.Deleter, sut.Described, sut.Doer, sut.Event,
	sut.Feature, sut.Framed, sut.Framing, sut.Grouped, sut.Guarder, sut.Heterogeneous,
	sut.Incrementer, sut.Item, sut.Joining, sut.KV, sut.Kind, sut.Leaderless, sut.Learning,
	sut.Leaser, sut.Limited, sut.LogEvents, sut.Logging, sut.Maintained, sut.Membership,
	sut.Networked, sut.Node, sut.NodeID, sut.OldReader, sut.Pager, sut.Promises, sut.Promising,
	sut.Quick, sut.Ranger, sut.Reads, sut.Ref, sut.Repeater, sut.Retrier, sut.Selective, sut.Serving,
	sut.Sharded, sut.Sized, sut.Source, sut.Sourced, sut.StaleReader, sut.Status, sut.Step,
	sut.StepKind, sut.System, sut.Timing, sut.Traced, sut.Transactor, sut.Transferring, sut.Tunable,
	sut.Txn, sut.TxnResult, sut.Value, sut.Variant, sut.Varied, sut.VersionedDeleter,
	sut.VersionedWriter, sut.Watcher,
	web.Client, web.Request,
	linearizability.Checker, linearizability.Decision, linearizability.Live, linearizability.Model,
	linearizability.Operation, linearizability.Options,
	register.Answer, register.Budget, register.Decision, register.Kind, register.Op, register.Value,
	nemesis.Admin, nemesis.Choices, nemesis.Effect, nemesis.Env, nemesis.Events, nemesis.Fault,
	nemesis.Param, nemesis.Params, nemesis.Step, nemesis.Target, nemesis.Value,
	workloads.Load, workloads.Operations, workloads.Spec[sut.Conn], workloads.Traits,
	workloads.Workload,
)

// The functions, constants and variables that they may name.
var _ = []any{
	program.Main,
	check.AnyAnswer, check.AnyWrite, check.Conduct, check.Invalid, check.Liveness,
	check.NotObservable, check.Safety, check.Unknown, check.Valid, check.Judge,
	cluster.Cont, cluster.Gone, cluster.Kill, cluster.Running, cluster.Stop, cluster.Stopped,
	cluster.Term,
	generator.Done, generator.EachUntilOk, generator.Limit, generator.None, generator.Ready,
	generator.Stagger, generator.Unless, generator.Until, generator.Wait, generator.Waves,
	generator.Without,
	history.ChangesMembers, history.CutsLinks, history.DisturbsMessages, history.EndsProcess,
	history.ErrCorrupt, history.ErrEmpty, history.ErrNotHistory, history.ErrVersion, history.Fail,
	history.FailsDisk, history.FillsDisk, history.HarmsNothing, history.Info, history.Initial,
	history.Invoke, history.LimitsMemory, history.LosesData, history.Misconfigures, history.Nemesis,
	history.Never, history.NewReader, history.Observer, history.Ok, history.Open,
	history.PausesProcess, history.Read, history.ReadFile, history.RestartsProcess,
	history.SetsMonotonicClock, history.SetsWallClock, history.ShortensFiles, history.SlowsDisk,
	history.SlowsNode,
	raftchecktest.Invalid, raftchecktest.NotObservable, raftchecktest.Replay, raftchecktest.Run,
	raftchecktest.Unknown, raftchecktest.Valid,
	sut.Abilities, sut.AbleAll, sut.AbleAppend, sut.AbleDelete, sut.AbleGuard, sut.AbleIncrement,
	sut.AbleKV, sut.AbleLease, sut.AbleOldRead, sut.AblePages, sut.AblePlainTxn, sut.AbleRange,
	sut.AbleRetry, sut.AbleStale, sut.AbleText, sut.AbleTxn, sut.AbleTxnCount, sut.AbleTxnFail,
	sut.AbleVersionedDelete, sut.AbleVersions, sut.AbleWatch, sut.Can, sut.CanTransfer, sut.Definite,
	sut.Eventual, sut.Failed, sut.FeatureDemotion, sut.FeatureFraming, sut.FeatureJointChange,
	sut.FeatureLeader, sut.FeatureLearners, sut.FeatureMaintenance, sut.FeatureMembership,
	sut.FeatureTrace, sut.FeatureTransfer, sut.GroupFrom, sut.Hopeless, sut.IsHopeless, sut.IsOwn,
	sut.IsUnreadable, sut.Linearizable, sut.Missing, sut.Offers[sut.Timing], sut.Own, sut.Sequential,
	sut.StepAppend, sut.StepDelete, sut.StepFail, sut.StepGet, sut.StepIncrement, sut.StepPut,
	sut.Unreadable, sut.WithGroup,
	web.New,
	linearizability.Decide, linearizability.DecideModel, linearizability.Minimize,
	linearizability.NewChecker, linearizability.NewLive, linearizability.Visualize,
	linearizability.DefaultBudget, linearizability.Picture,
	register.Absent, register.CAS, register.Illegal, register.Impossible, register.Legal,
	register.Miss, register.Read, register.Undecided, register.Write,
	nemesis.All, nemesis.Follower, nemesis.FollowerMinority, nemesis.Leader, nemesis.LeaderMinority,
	nemesis.Majority, nemesis.Minority, nemesis.Primary, nemesis.Skip, nemesis.Struck,
	workloads.Complete, workloads.New[sut.Conn],
}

// TestPromisedNamesCompile checks that the lists above have each name that the manual promises.
func TestPromisedNamesCompile(t *testing.T) {
	tree := os.DirFS(root(t))
	listed := regexp.MustCompile(`\w+\.\w+`).
		FindAllString(readText(t, tree, "e2e/project/promised_test.go"), -1)
	_, table, _ := strings.Cut(readText(t, tree, "docs/reference/EXTENDING.md"), "## Promised names")
	rows := regexp.MustCompile("(?m)^\\| `(\\S+)` \\|(.*)").FindAllStringSubmatch(table, -1)
	if len(rows) == 0 {
		t.Fatal("the manual promises no names")
	}
	for _, row := range rows {
		dir, text := row[1], row[2]
		i := slices.IndexFunc(sources(t), func(s source) bool { return s.pkg.path() == dir })
		if i < 0 {
			t.Fatalf("there is no package %s", dir)
		}
		names := strings.Split(text, "`")
		if strings.HasPrefix(text, " all ") {
			names = sources(t)[i].scope.Names()
		}
		for _, name := range names {
			if ast.IsExported(name) && !slices.Contains(listed, path.Base(dir)+"."+name) {
				t.Errorf("the manual promises %s of %s; add it to the lists of this file", name, dir)
			}
		}
	}
}
