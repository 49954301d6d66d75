// Package suitereport writes the reports of a suite of runs, and tracks failures from night to night.
//
// A night is one execution of a suite. A [Suite] keeps summaries of its earlier nights, groups the
// problems of all runs into failures, and says which failures are new, still failing or fixed.
package suitereport
