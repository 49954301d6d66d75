package cluster

// DiskIlls is the former name of DiskFaults.
//
// Deprecated: use [DiskFaults].
type DiskIlls = DiskFaults

// Mail is the former name of MessageFaults.
//
// Deprecated: use [MessageFaults].
type Mail = MessageFaults

// MailCount is the former name of MessageCount.
//
// Deprecated: use [MessageCount].
type MailCount = MessageCount

// Postman is the former name of MessageBreaker.
//
// Deprecated: use [MessageBreaker].
type Postman = MessageBreaker
