// Package traceenv tells nodes which optional forms of the trace raftcheck reads; see
// docs/reference/TRACE.md. It uses the environment, since nodes reject flags that they do not know.
package traceenv

import "maps"

// With returns the variables for a node that prints a trace. Those in env take precedence.
func With(env map[string]string) map[string]string {
	all := map[string]string{"RAFTCHECK_TRACE_PADDING": "count"}
	maps.Copy(all, env)
	return all
}
