package raftchecktest

// Made is the former name of RunInfo.
//
// Deprecated: use [RunInfo].
type Made = RunInfo
