// Package webserver implements "raftcheck serve". It lists the runs, suites and release gates in a
// runs directory, serves their files, compares two runs, and shows runs that are in progress.
package webserver
