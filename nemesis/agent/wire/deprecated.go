package wire

import "context"

// MaxLine is the maximum line length of earlier releases.
//
// Deprecated: use [MaxMessage].
const MaxLine = 1 << 20

// DiskIlls is the former name of DiskFaults.
//
// Deprecated: use [DiskFaults].
type DiskIlls = DiskFaults

// Mail is the former name of MessageFaults.
//
// Deprecated: use [MessageFaults].
type Mail = MessageFaults

// MailArgs is the former name of MessageArgs.
//
// Deprecated: use [MessageArgs].
type MailArgs = MessageArgs

// MailCount is the former name of MessageCount.
//
// Deprecated: use [MessageCount].
type MailCount = MessageCount

// MailResult is the former name of MessageResult.
//
// Deprecated: use [MessageResult].
type MailResult = MessageResult

// Mail is the former name of SetMessageFaults.
//
// Deprecated: use [Client.SetMessageFaults].
func (c *Client) Mail(ctx context.Context, args MessageArgs) (MessageResult, error) {
	return c.SetMessageFaults(ctx, args)
}

// Mailed is the former name of MessageCounts.
//
// Deprecated: use [Client.MessageCounts].
func (c *Client) Mailed(ctx context.Context) (MessageResult, error) { return c.MessageCounts(ctx) }
