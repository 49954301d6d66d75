// Command probes measures how often a night of raftcheck reaches the rare conditions of mutants,
// per CPU minute of the whole machine. README.md explains how to use it.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

type options struct {
	checkout, out    string
	node, mutants    string
	buildTo          string
	budget           time.Duration
	seed             uint64
	settings         []string
	explore, heldOut bool
}

func main() {
	var o options
	flag.StringVar(&o.checkout, "checkout", ".", "the checkout with raftnode and its system file")
	flag.StringVar(&o.out, "out", "store/bench", "the directory for measurements and their runs")
	flag.StringVar(&o.node, "node", "", "use this raftnode instead of building one")
	flag.StringVar(&o.mutants, "mutants", "",
		"build the node with these bugs instead of probes, such as W03,W04 or W,-W02")
	flag.StringVar(&o.buildTo, "build", "", "only build the node, to this `file`")
	flag.DurationVar(&o.budget, "budget", 15*time.Minute, "the length of each night")
	flag.Uint64Var(&o.seed, "seed", 1, "the seed of each night")
	flag.BoolVar(&o.explore, "explore", false, "run explore instead of suite")
	flag.BoolVar(&o.heldOut, "held-out", false, "also show the held-out probes")
	flag.Func("set", "a `line` of the suite file, such as 'crash_states: none'; may be repeated",
		func(line string) error {
			o.settings = append(o.settings, line)
			return nil
		})
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: bench [flags] ('RAFTCHECK [ITS FLAGS]' | MEASUREMENT.json)...")
		flag.PrintDefaults()
	}
	flag.Parse()
	if err := o.compare(flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "probes:", err)
		os.Exit(1)
	}
}

// compare measures or loads each column, and prints the tables.
func (o *options) compare(columns []string) error {
	switch {
	case o.buildTo != "":
		return buildNode(o.checkout, o.mutants, o.buildTo)
	case len(columns) == 0:
		return errors.New("name a raftcheck executable or a saved measurement; see -help")
	case o.explore && len(o.settings) > 0:
		return errors.New("-set changes the suite file, which -explore does not use")
	case o.node != "" && o.mutants != "":
		return errors.New("-node and -mutants both choose the node; pass only one")
	}
	var all []*measurement
	for _, column := range columns {
		m := &measurement{}
		var err error
		switch command := strings.Fields(column); {
		case len(command) == 0:
			err = errors.New("an argument is empty")
		case filepath.Ext(command[0]) == ".json":
			err = readJSON(column, m)
		default:
			m, err = o.measure(command[0], command[1:])
		}
		if err != nil {
			return err
		}
		all = append(all, m)
	}
	writeTables(os.Stdout, all, o.heldOut)
	return nil
}
