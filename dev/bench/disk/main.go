//go:build linux

// Command bench measures what crashfs costs storage engines: a process opens a store, writes and is
// killed, and a second process opens the store and counts its keys. That is done on the plain disk
// and on crashfs, in alternating rounds. It is a separate module, so that the engines stay out of
// raftcheck's dependencies. It needs root, and the program sqlite3.
//
//	go run . -rounds 5 -stores badger,sqlite -loads synced
//
// For each store and load it prints the median times, their ratio, the time that raftcheck would
// report as its own overhead, the longest time to simulate a power failure afterwards, and the peak
// memory of this process, which serves crashfs.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

// unshared is set in the environment of a process that has its own mount namespace.
const unshared = "CRASHFS_BENCH_UNSHARED"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	var err error
	switch {
	case len(os.Args) == 6 && os.Args[1] == storeArgument:
		err = runStore(os.Args[2], os.Args[3], os.Args[4], os.Args[5])
	case os.Getenv(unshared) == "":
		err = unshare(ctx)
	default:
		err = run(ctx)
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// unshare runs this program again in a new mount namespace, so that no mount outlives it.
func unshare(ctx context.Context) error {
	if os.Geteuid() != 0 {
		return errors.New("mounting crashfs needs root")
	}
	cmd := exec.CommandContext(ctx, "/proc/self/exe", os.Args[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), unshared+"=1"), os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	return cmd.Run()
}

func run(ctx context.Context) error {
	rounds := flag.Int("rounds", 5, "alternating rounds; the medians are printed")
	dir := flag.String("dir", "/var/tmp", "a directory on the disk to measure")
	storeList := flag.String("stores", names(stores), "the stores to measure")
	loadList := flag.String("loads", names(loads), "what they write")
	flag.Parse()
	chosenStores, storeErr := choose("stores", *storeList, stores)
	chosenLoads, loadErr := choose("loads", *loadList, loads)
	if err := errors.Join(storeErr, loadErr); err != nil {
		return err
	}
	if *rounds < 1 {
		return errors.New("-rounds must be at least 1")
	}
	fmt.Println("| store | load | plain | crashfs | ratio | counted | power failure | memory |")
	fmt.Println("|---|---|---|---|---|---|---|---|")
	for _, store := range chosenStores {
		for _, load := range chosenLoads {
			if err := compare(ctx, benchmark{store, load, *dir}, *rounds); err != nil {
				return fmt.Errorf("%s, %s: %w", store, load, err)
			}
		}
	}
	return nil
}

// names returns the keys of m as the value of a flag.
func names[T any](m map[string]T) string { return strings.Join(slices.Sorted(maps.Keys(m)), ",") }

// choose splits the value of a flag, whose parts must be keys of m.
func choose[T any](flag, list string, m map[string]T) ([]string, error) {
	chosen := strings.Split(list, ",")
	for _, name := range chosen {
		if _, ok := m[name]; !ok {
			return nil, fmt.Errorf("-%s: %q is not one of %s", flag, name, names(m))
		}
	}
	return chosen, nil
}

// compare runs b on both disks, and prints a row of the table.
func compare(ctx context.Context, b benchmark, rounds int) error {
	var worst result
	var busy []time.Duration
	took := map[bool][]time.Duration{}
	for round := range rounds {
		for _, onCrashfs := range []bool{round%2 == 1, round%2 == 0} {
			r, err := b.measure(ctx, onCrashfs)
			if err != nil {
				return err
			}
			took[onCrashfs] = append(took[onCrashfs], r.took)
			if onCrashfs {
				busy = append(busy, r.busy)
			}
			worst.rollback, worst.memory = max(worst.rollback, r.rollback), max(worst.memory, r.memory)
		}
	}
	plain, ours := median(took[false]), median(took[true])
	fmt.Printf("| %s | %s | %d ms | %d ms | %.1f | %d ms | %d ms | %d MiB |\n", b.store, b.load,
		plain.Milliseconds(), ours.Milliseconds(), float64(ours)/float64(plain),
		median(busy).Milliseconds(), worst.rollback.Milliseconds(), worst.memory>>20)
	return nil
}

func median(all []time.Duration) time.Duration {
	slices.Sort(all)
	return (all[(len(all)-1)/2] + all[len(all)/2]) / 2
}
