package agent

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// runChanging calls exec again and again, as a shell script does at its end: for the nth time when
// there is a file n in the directory ORDERS. It creates the file waits-n there when it waits for n.
func runChanging() error {
	n, err := strconv.Atoi(cmp.Or(os.Getenv("TIMES"), "1"))
	if err != nil {
		return err
	}
	// Replace the variable: if it were there twice, the next program would read the old value.
	if err := os.Setenv("TIMES", strconv.Itoa(n+1)); err != nil {
		return err
	}
	waits := filepath.Join(os.Getenv("ORDERS"), fmt.Sprintf("waits-%d", n))
	if err := os.WriteFile(waits, nil, 0o600); err != nil {
		return err
	}
	for ; ; time.Sleep(time.Millisecond) {
		if _, err := os.Stat(filepath.Join(os.Getenv("ORDERS"), strconv.Itoa(n))); err == nil {
			return unix.Exec("/proc/self/exe", []string{"node", "changing"}, os.Environ())
		}
	}
}

// forkingScript forks in the same way. Its children do not call exec.
const forkingScript = `i=1; while :; do
	if [ -e "$ORDERS/$i" ]; then i=$((i+1)); { while :; do sleep 0.1; done; } & fi
	sleep 0.05
done`
