//go:build amd64 || arm64

package clock

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync/atomic"
	"time"
)

// tickTime is the interval of the ticker, long enough for a busy machine.
const tickTime = 50 * time.Millisecond

// clockRole is a program whose clocks are skewed: for each line of its input it prints what they
// show and how often a ticker has ticked. Meanwhile busy goroutines read the monotonic clock, and
// exit the program if it goes back.
func clockRole(in io.Reader, out io.Writer) error {
	start := time.Now()
	var ticks atomic.Int64
	go func() {
		for range time.Tick(tickTime) {
			ticks.Add(1)
		}
	}()
	for range 3 {
		go func() {
			for last := time.Duration(0); ; {
				now := time.Since(start)
				if now < last {
					fmt.Fprintf(os.Stderr, "the clock went back from %v to %v\n", last, now)
					os.Exit(3) //nolint:revive // this is the main function of a process
				}
				last = now
				runtime.Gosched()
			}
		}()
	}
	sc := bufio.NewScanner(in)
	for sc.Scan() {
		if _, err := fmt.Fprintln(out, time.Now().UnixNano(), int64(time.Since(start)),
			ticks.Load()); err != nil {
			return err
		}
	}
	return sc.Err()
}
