// Package sut defines a system under test: how its nodes are started, how a client talks to a node,
// and which errors are definite. It is for the authors of adapters. An adapter connects raftcheck
// to one store; the built-in adapters are in its subdirectories, and package web has an HTTP client
// for them.
//
// # What every adapter has
//
// An adapter implements [System], which starts a node, asks a node for its [Status], and dials a
// client. The client is a [Conn] that talks to one node. Most clients implement [KV].
//
// A client never retries a request and never follows a redirect, because a write that is applied
// twice looks like a bug of the store. The only exception is a redirect that a system file
// declares to be a definite failure.
//
// # Errors
//
// The error of an operation tells raftcheck whether the operation may have happened. An unmarked
// error means that the outcome is unknown, which is always safe. Mark an error with
//
//   - [Failed] if the operation certainly did not happen and never will. A wrong mark can make a
//     correct store look broken.
//   - [Unreadable] if the node sent a successful response that cannot be parsed.
//   - [Own] or [Hopeless] if the cause is on the side of the client, so that no node is blamed.
//
// # More operations
//
// A Conn offers more operations by implementing further interfaces, such as [Transactor], [Watcher]
// or [Leaser]. The System must also list each such [Ability] with [Able], since raftcheck chooses
// workloads before it dials a client. [Can] lets a test check that the list and the Conn agree.
// A Conn with methods that only some stores support is [Selective].
//
// # Optional interfaces of a System
//
// The comment of each interface says what happens without it.
//
//   - Where the program of the nodes comes from: [Sourced], [Builder].
//   - How the cluster behaves, so that raftcheck expects no more than the store promises:
//     [Leaderless], [Serving], [Timing], [Bounded], [Limited], [Conditional], [Promising].
//   - What clients need and guarantee: [Acquainted], [AtomicRanger].
//   - What makes more faults available: [Membership], [Learning], [Transferring], [Maintained],
//     [Framed], [Traced].
//   - What the lines of the nodes' logs mean: [Alarming], [Logging].
//   - Which other settings a search should try: [Tunable], [Quick], [Varied], [Sized].
//   - Which features a system file leaves out: [Described].
//
// raftcheck finds these interfaces by type assertion, so a method with a wrong name or signature
// has no effect. Let the compiler check each interface that the adapter implements:
//
//	var _ sut.Timing = (*System)(nil)
package sut
