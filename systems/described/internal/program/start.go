package program

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/internal/host/process"
)

// Launcher says where client programs and the commands of custom faults run.
type Launcher struct {
	Attached bool   // the system file has the key "attach"
	Dir      string // the directory of the system file
}

// Command prepares the process of a client program or of a custom fault's command. The process
// is killed when ctx ends.
//
// With "attach", the process runs directly on the user's machine, where no sandbox cleans up after
// it. It therefore runs in the directory of the system file, does not receive Ctrl-C, and is killed
// together with its children.
func (l Launcher) Command(ctx context.Context, argv []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, l.executable(argv[0]), argv[1:]...)
	cmd.WaitDelay = exitTimeout // its children may keep its streams open
	if l.Attached {
		cmd.Dir, cmd.SysProcAttr = l.Dir, process.Detached()
		cmd.Cancel = func() error { return process.KillDetached(cmd.Process.Pid) }
	}
	return cmd
}

// executable resolves the program name of a command. With "attach", a relative path starts at the
// directory of the system file.
func (l Launcher) executable(name string) string {
	if l.Attached {
		return attachspec.Executable(l.Dir, name)
	}
	return name
}

// checkScript returns an error if the "#!" line of a program cannot work. The kernel would only say
// that the program does not exist. name is what the system file calls the program.
func checkScript(name, program string) error {
	line, isScript := strings.CutPrefix(firstLineOf(program), "#!")
	words := strings.Fields(line)
	if !isScript || len(words) == 0 {
		return nil
	}
	needs := words[:1]
	if len(words) == 2 && filepath.Base(words[0]) == "env" && !strings.HasPrefix(words[1], "-") {
		needs = words
	}
	if strings.HasSuffix(line, needs[len(needs)-1]+"\r\n") {
		return fmt.Errorf("%s has Windows line ends (CRLF); save it with LF", name)
	}
	for _, interpreter := range needs {
		if _, err := exec.LookPath(interpreter); err != nil {
			return fmt.Errorf("%s needs the interpreter %s, %s", name, interpreter, notInstalled)
		}
	}
	return nil
}

// notInstalled ends an error message about a missing program.
const notInstalled = "which is missing; set program.image to an image that has it, or install " +
	"it on this machine for --runtime local or a running cluster"

// firstLineOf returns the first line of a program, or "" if it cannot be run or read.
func firstLineOf(program string) string {
	path, err := exec.LookPath(program)
	if err != nil {
		return ""
	}
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	line, _ := bufio.NewReader(f).ReadSlice('\n') // the beginning of a long line is enough
	return string(line)
}

// explainStartError returns the error of starting a program, with a remedy if there is one.
func explainStartError(name, program string, err error) error {
	if err == nil {
		return nil
	}
	switch info, statErr := os.Stat(program); {
	case errors.Is(err, exec.ErrNotFound):
		return fmt.Errorf("the command needs %s, %s", name, notInstalled)
	case statErr != nil:
	case errors.Is(err, fs.ErrPermission) && info.Mode()&0o111 == 0:
		return fmt.Errorf("%s is not executable; run chmod +x on it", name)
	case errors.Is(err, syscall.ENOEXEC):
		return fmt.Errorf(`%s is neither an executable for this CPU nor a script that begins with `+
			`"#!"; add that line, or name the interpreter in program.command`, name)
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s needs a dynamic loader, %s", name, notInstalled)
	}
	return err
}
