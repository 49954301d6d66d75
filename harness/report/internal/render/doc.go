// Package render has what the report of a run, the report of a suite and the web site share:
// outcomes, the formatting and escaping of text, tables, JUnit XML and functions for HTML pages.
package render
