package simulation

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"sync/atomic"
	"syscall"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/internal/text/tail"
	"github.com/raftcheck/raftcheck/simulation/internal/tracer"
)

// resultFD is the descriptor to which the tracer writes its [Result].
const resultFD = 3

// Check returns an error if this kind of machine cannot simulate.
func Check() error { return nil }

// Run carries out a simulation in a new process, and returns when all its processes are gone. They
// also end if the caller dies.
//
// argv makes this program call [Serve]. The output of the first process goes to stdout, and it gets
// the first signal from interrupt. An error says that the simulation did not come to its end, or
// that the first process has failed.
func Run(
	argv []string, cfg Config, stdout io.Writer, interrupt <-chan syscall.Signal,
) (res Result, err error) {
	runtime.LockOSThread() // the kernel kills the tracer when the thread that has started it ends
	defer runtime.UnlockOSThread()
	results, resultEnd, err := os.Pipe()
	if err != nil {
		return res, err
	}
	defer results.Close()
	stderr := &tail.Buffer{}
	cmd := &exec.Cmd{Path: "/proc/self/exe", Args: argv, Env: []string{sandbox.SkipProcessScan},
		Stdout: stdout, Stderr: stderr, ExtraFiles: []*os.File{resultEnd},
		SysProcAttr: sandbox.Attributes()}
	stdin, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err = errors.Join(err, resultEnd.Close()); err != nil {
		return res, fmt.Errorf("create the namespaces of a simulation: %w; %s", err, sandbox.Advice())
	}
	done := make(chan struct{})
	defer close(done)
	go sendInput(stdin, cfg, interrupt, done)
	err = errors.Join(json.NewDecoder(results).Decode(&res), cmd.Wait())
	res.CPU = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	switch {
	case err != nil:
		return res, fmt.Errorf("the tracer has failed: %w\n%s", err, stderr)
	case res.Problem != "":
		return res, errors.New(res.Problem)
	case res.ExitCode != 0:
		return res, fmt.Errorf("the first process exited with code %d\n%s", res.ExitCode, stderr)
	}
	return res, nil
}

// Serve is the main function of the tracer. The process must exit when it returns.
func Serve() error {
	var interrupt atomic.Int32
	cfg, err := readInput(os.Stdin, func(s syscall.Signal) { interrupt.Store(int32(s)) }, func() {})
	if err != nil {
		return err
	}
	syscall.CloseOnExec(resultFD)
	res := tracer.Run(cfg, &interrupt, os.Stdout, os.Stderr)
	return json.NewEncoder(os.NewFile(resultFD, "result")).Encode(res)
}
