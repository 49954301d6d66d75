// Package report has the tests of what users see of runs and nights: pages, text and JUnit XML. The
// code is in its subdirectories:
//   - runreport writes the report of one run.
//   - suitereport writes the report of a night, which is one execution of a suite of runs.
//   - webserver serves saved reports over HTTP.
//   - render and webpage have the formatting and escaping that all pages share.
package report
