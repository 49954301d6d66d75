// Package browsertest drives a headless Chromium for the tests of pages. It needs Unix.
package browsertest
