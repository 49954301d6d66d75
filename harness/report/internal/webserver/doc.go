// Package webserver is the web server of raftcheck serve. It lists the runs, suites and gates of a
// store, serves their files, compares two runs, and shows runs that are in progress.
package webserver
