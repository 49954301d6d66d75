package driver

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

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
