// Package suitereport writes the report of a suite of runs as text, Markdown, HTML, JSON, JUnit XML
// and GitHub annotations.
//
// A night is one execution of a suite. Its runs come from a matrix of systems, workloads and
// faults, from searches that generate fault plans, and from the saved plans of earlier failures.
// Package night groups the problems of the runs into failures, and decides which failures are new,
// still failing or fixed. This package presents those results.
package suitereport
