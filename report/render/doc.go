// Package render has the helpers that run reports, suite reports and the web server share:
// formatting and escaping of text, tables, JUnit XML, and functions for HTML templates.
package render
