package bisect

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// prepare runs a script in a new directory, which it returns. The directory has the repository
// "repo", whose file "version" has the content 0 (tag good), 1, 2 and 3.
func prepare(t *testing.T, script string) string {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is missing")
	}
	dir := t.TempDir()
	for _, v := range os.Environ() { // the tests may run in a hook
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "GIT_") {
			t.Setenv(name, "")
			must(t, os.Unsetenv(name))
		}
	}
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	t.Setenv("GIT_CONFIG_GLOBAL", filepath.Join(dir, "gitconfig"))
	t.Setenv("BASE", dir)
	cmd := exec.Command("sh", "-ec", `
		printf '[user]\nname=a\nemail=a@example.com\n[protocol "file"]\nallow=always\n' >gitconfig
		printf '[maintenance]\nauto=false\n' >>gitconfig
		commit() { git add -A; git commit -qm "$1"; }
		git init -q -b main repo; cd repo; printf 'store\nout\n' >.gitignore
		for i in 0 1 2 3; do echo $i >version; commit $i; done; git tag good HEAD~3
		`+script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return dir
}

// open returns the builds of the commits after good, with a store inside the checkout.
func open(t *testing.T, top, command, binary string) (*Builds, []Commit) {
	t.Helper()
	repo, err := Find(t.Context(), top)
	must(t, err)
	commits, err := repo.Between(t.Context(), "good", "HEAD")
	must(t, err)
	b := &Builds{Repo: repo, Dir: filepath.Join(top, "store"), Command: command, Binary: binary}
	must(t, os.MkdirAll(b.Dir, 0o755))
	return b, commits
}

// programs builds all commits, and returns the words in their programs.
func programs(t *testing.T, top, command, binary string) string {
	t.Helper()
	b, commits := open(t, top, command, binary)
	var all []byte
	for _, c := range commits {
		path, err := b.Build(t.Context(), c)
		if not, ok := errors.AsType[*BuildError](err); ok {
			log, _ := os.ReadFile(not.Log)
			t.Fatalf("%v\n%s", err, log)
		}
		must(t, err)
		content, err := os.ReadFile(path)
		must(t, err)
		all = append(all, content...)
	}
	must(t, b.Close())
	return strings.Join(strings.Fields(string(all)), " ")
}

// snapshot returns the content of all files below dir, except for what builds add to the store.
func snapshot(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() || filepath.Base(filepath.Dir(path)) == "store" {
			return err
		}
		content, err := os.ReadFile(path)
		files[path] = string(content)
		return err
	}))
	return files
}

func TestBuildsChangeNothingOfTheUser(t *testing.T) {
	const reset = "git reset -q --hard; git clean -fdq; "
	for _, c := range []struct {
		name, script, command, binary string
		env                           bool
	}{
		{name: "a work tree is not mounted", script: "git worktree add -q ../w good; mv ../w ../away"},
		{name: "an earlier version left its tree", script: "mkdir -p store/tree; echo x >store/tree/x"},
		{name: "an earlier version left its work tree", script: "git worktree add -q store/tree good"},
		{name: "the name of the clone is taken", script: "mkdir -p store/clone-1; echo >store/clone-1/x"},
		{name: "the environment names the repository", env: true, command: reset},
		{name: "the build changes refs", command: "git tag -d good; git config a.b c; git push; "},
		{name: "the build removes .git", command: "rm -rf .git; " + reset},
		{name: "the build links .git", command: `rm -rf .git; echo "gitdir: $BASE/repo/.git" >.git; `},
		{name: "there are hooks", command: "git checkout -q HEAD; ", script: `mkdir ../hooks
			printf '#!/bin/sh\necho >"$BASE/ran"\n' >../hooks/post-checkout; chmod +x ../hooks/*
			git config --global core.hooksPath "$BASE/hooks"`},
		{name: "the program is behind a link", script: "mkdir ../bin; echo 1 2 3 >../bin/p",
			command: `ln -s "$BASE/bin" out; exit; `, binary: "out/p"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := prepare(t, "echo work >>version; echo new >new; git add new; "+c.script)
			top := filepath.Join(dir, "repo")
			if c.env {
				t.Setenv("GIT_DIR", filepath.Join(top, ".git"))
				t.Setenv("GIT_WORK_TREE", top)
				t.Setenv("GIT_INDEX_FILE", filepath.Join(top, ".git", "index"))
			}
			want, binary := "1 2 3", "out"
			if c.binary != "" {
				want, binary = "1 2 3 1 2 3 1 2 3", c.binary
			}
			before := snapshot(t, dir)
			if got := programs(t, top, c.command+"cp version out", binary); got != want {
				t.Errorf("got the programs %q, want %q", got, want)
			}
			if d := cmp.Diff(before, snapshot(t, dir)); d != "" {
				t.Errorf("files have changed (-before +after)\n%.2000s", d)
			}
		})
	}
}

// withSubmodule adds three commits after a new tag good, each with another commit of the submodule
// lib, which has the submodule inner. The last commit also moves lib to moved.
const withSubmodule = `git clone -q . ../lib
	(cd ../lib; git submodule -q add "file://$BASE/repo" inner; commit inner)
	git submodule -q add "file://$BASE/lib" lib; git submodule -q update --init --recursive
	commit lib; git tag -f good
	for i in a b c; do
		(cd ../lib; echo $i >version; commit $i); git -C lib pull -q
		if [ $i = c ]; then git mv lib moved; fi; commit $i
	done
	`

func TestKindsOfRepositories(t *testing.T) {
	testenv.SkipUnlessLong(t)
	for _, c := range []struct{ name, script, top, command, want string }{
		{"tags", "", "repo", "git describe --tags --abbrev=0", "good good good"},
		{"a work tree", "git worktree add -q ../w HEAD~1", "w", "cat version", "1 2"},
		{"shallow, but deep enough", `git tag -f good HEAD~2; git clone -q --depth 3 "file://$PWD" ../s`,
			"s", "git rev-list --count HEAD", "2 3"},
		{"partial", `git config uploadpack.allowFilter true
			git clone -q --filter=blob:none "file://$PWD" ../p`, "p", "cat version", "1 2 3"},
		{"submodules", withSubmodule, "repo", "cat */version */inner/version", "a 3 b 3 c 3"},
		{"the build fetches its submodules", withSubmodule + "git clone -q . ../c", "c",
			"git submodule -q update --init; cat */version", "a b c"},
		{"signatures are shown", `git config log.showSignature true
			git cat-file commit HEAD | sed '/^committer/a gpgsig -----BEGIN PGP SIGNATURE-----' >../c
			printf '#!/bin/sh\necho signed >&2\n' >../gpg; chmod +x ../gpg
			git config gpg.program "$BASE/gpg"; git reset -q $(git hash-object -w -t commit ../c)`,
			"repo", "cat version", "1 2 3"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := prepare(t, c.script)
			before := snapshot(t, dir)
			if got := programs(t, filepath.Join(dir, c.top), c.command+" >out", "out"); got != c.want {
				t.Errorf("got the programs %q, want %q", got, c.want)
			}
			if d := cmp.Diff(before, snapshot(t, dir)); d != "" {
				t.Errorf("files have changed (-before +after)\n%.2000s", d)
			}
		})
	}
}

func TestMissingHistoryIsRefusedWithTheRemedy(t *testing.T) {
	const shallow = `git clone -q --depth 1 "file://$PWD" ../c; cd ../c; `
	for _, c := range []struct{ name, script, want string }{
		{"good is missing", shallow, "is not a commit"},
		{"good is fetched", shallow + "git fetch -q --depth 1 origin tag good",
			"the git history has no path"},
		{"good is a second parent", `git checkout -q -b side good; echo >side; commit side
			git tag -f good; git checkout -q main; git merge -q side -m merge
			git clone -q --depth 2 "file://$PWD" ../c`, "the history of HEAD ends at"},
		{"a submodule is shallow", withSubmodule + `git clone -q . ../c
			git -C ../c submodule -q update --init --depth 1`, "the submodule lib lacks the commit"},
	} {
		t.Run(c.name, func(t *testing.T) {
			repo, err := Find(t.Context(), filepath.Join(prepare(t, c.script), "c"))
			must(t, err)
			_, err = repo.Between(t.Context(), "good", "HEAD")
			if err == nil || !strings.Contains(err.Error(), c.want) ||
				!strings.Contains(exit.HintOf(err), "git fetch --unshallow") {
				t.Errorf("got %v (hint: %s), want %q with the remedy", err, exit.HintOf(err), c.want)
			}
		})
	}
}

func TestNoProcessOutlivesItsBuild(t *testing.T) {
	// The child holds a pipe open until it ends.
	const child = `exec 5>"$BASE/pipe"; sleep 600 & echo >&5; `
	for name, rest := range map[string]string{"it ends": "cp version out", "interrupted": "wait"} {
		t.Run(name, func(t *testing.T) {
			dir := prepare(t, "mkfifo ../pipe")
			b, commits := open(t, filepath.Join(dir, "repo"), child+rest, "out")
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			built := make(chan error, 1)
			go func() {
				_, err := b.Build(ctx, commits[0])
				built <- errors.Join(err, b.Close())
			}()
			pipe, err := os.Open(filepath.Join(dir, "pipe"))
			must(t, err)
			defer pipe.Close()
			_, err = pipe.Read(make([]byte, 1))
			must(t, err)
			var want error
			if rest == "wait" {
				interrupt()
				want = context.Canceled
			}
			_, err = io.ReadAll(pipe)
			must(t, err)
			if err := <-built; !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		})
	}
}

func TestAFullDiskIsNotBlamedOnTheCommit(t *testing.T) {
	top := filepath.Join(prepare(t, ""), "repo")
	b, commits := open(t, top, "LC_ALL=C cp version /dev/full", "out")
	_, err := b.Build(t.Context(), commits[0])
	if _, blamed := errors.AsType[*BuildError](err); blamed || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("got %#v, want %v", err, syscall.ENOSPC)
	}
}

func TestWhatCannotBeRemovedIsReportedAndAvoided(t *testing.T) {
	top := filepath.Join(prepare(t, ""), "repo")
	b, commits := open(t, top, "mkdir busy; cp version out", "out")
	_, err := b.Build(t.Context(), commits[0])
	must(t, err)
	busy := filepath.Join(b.clone.tree, "busy")
	if err := syscall.Mount("raftcheck-test", busy, "tmpfs", 0, "size=4k"); err != nil {
		t.Skip("nothing can be mounted here:", err)
	}
	t.Cleanup(func() { must(t, syscall.Unmount(busy, syscall.MNT_DETACH)) })
	if err := b.Close(); err == nil || !strings.Contains(err.Error(), busy) {
		t.Errorf("got %v, want an error about %s", err, busy)
	}
	if got := programs(t, top, "cp version out", "out"); got != "1 2 3" {
		t.Errorf("the next search got the programs %q", got)
	}
}

func TestTheLogOfABuildHasNoSecret(t *testing.T) {
	const token = "k7Qp2xV9mL4tZ8wB"
	secret.Protect(secret.Sources{Declared: []string{token}})
	t.Setenv("TOKEN", token)
	b, commits := open(t, filepath.Join(prepare(t, ""), "repo"), `echo "login $TOKEN"; exit 1`, "out")
	_, err := b.Build(t.Context(), commits[0])
	failed, ok := errors.AsType[*BuildError](err)
	if !ok {
		t.Fatalf("got %v, want a failed build", err)
	}
	log, err := os.ReadFile(failed.Log)
	if want := "login [secret]\n"; string(log) != want {
		t.Errorf("got %q, %v; want %q", log, err, want)
	}
}
