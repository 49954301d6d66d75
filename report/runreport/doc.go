// Package runreport writes the report of a run: as text for a terminal, as an HTML page, as JUnit
// XML for CI servers, and as JSON for scripts.
//
// [Build] makes a report from the configuration, the history and the verdict of a run; the Write
// methods only format it. The same input gives the same bytes, so that a report can be made again
// from a saved run and compared. This package checks nothing: it only shows the verdict.
package runreport
