// Package faultname has the names of the built-in faults that packages other than nemesis refer
// to. Package nemesis defines these faults with the same constants, so a misspelled name does not
// compile. The values are in users' plans and in saved runs, and must not change.
package faultname

// Faults of processes.
const (
	Kill           = "kill"
	KillAll        = "kill-all"
	Pause          = "pause"
	RollingRestart = "rolling-restart"
	StartElsewhere = "start-elsewhere"
	Upgrade        = "upgrade"
)

// Faults of the network.
const (
	PartitionAll      = "partition-all"
	PartitionHalves   = "partition-halves"
	PartitionLeader   = "partition-leader"
	PartitionMajority = "partition-majority"
	PartitionOneWay   = "partition-oneway"
	NetworkSlow       = "network-slow"
)

// Faults of clocks.
const (
	ClockLeader        = "clock-leader"
	ClockLeap          = "clock-leap"
	ClockRate          = "clock-rate"
	ClockRateMonotonic = "clock-rate-monotonic"
)

// Faults of disks.
const (
	DiskEIO        = "disk-eio"
	DiskFsync      = "disk-fsync"
	DiskPointCrash = "disk-point-crash"
	DiskPointFail  = "disk-point-fail"
	DiskPointHang  = "disk-point-hang"
	DiskPower      = "disk-power"
	DiskSlow       = "disk-slow"
	DiskTorn       = "disk-torn"
)

// Membership changes, leader changes and maintenance work.
const (
	MembershipAdd      = "membership-add"
	MembershipDemote   = "membership-demote"
	MembershipLearner  = "membership-learner"
	MembershipRemove   = "membership-remove"
	MembershipRotate   = "membership-rotate"
	MembershipStep     = "membership-step"
	MembershipSwap     = "membership-swap"
	MembershipTransfer = "membership-transfer"
	ReactiveConfigKill = "reactive-config-kill"
	Maintenance        = "maintenance"
)
