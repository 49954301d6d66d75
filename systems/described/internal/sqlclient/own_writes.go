package sqlclient

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// ownWrite is what a transaction knows about a key that it has written. It holds at every isolation
// level, since no other transaction can overwrite an uncommitted write.
type ownWrite struct {
	sut.Value
	onlySuffix bool // Data is only the end of the value
}

// write executes a statement that carries out step, and remembers what the transaction must read
// from now on. It reports whether the statement matched a row.
//
// Only a statement with a WHERE clause may match no row. Any other statement that succeeds has
// acknowledged its write, whatever number of rows it reports.
func (c *Client) write(
	ctx context.Context, step sut.Step, statement string, args ...string,
) (matched bool, err error) {
	r, err := c.run(ctx, connection.exec, statement, args...)
	isConditional := statement == c.config.Dialect.swap || statement == c.config.Dialect.delete
	if err != nil || r.matched == 0 && isConditional {
		return false, err
	}
	c.wroteNoRow = c.wroteNoRow || r.matched == 0
	w := ownWrite{Value: sut.Value{Data: step.Value, Present: true}}
	switch step.Do {
	case sut.StepDelete:
		w = ownWrite{}
	case sut.StepAppend:
		earlier, known := c.written[step.Key]
		w.Data = earlier.Data + step.Value
		w.onlySuffix = earlier.onlySuffix || !known
	case sut.StepIncrement:
		w.Data, w.onlySuffix = "", true // the sum is unknown, so any value matches
	}
	c.written[step.Key] = w
	return r.matched > 0, nil
}

// checkRead sets c.missed if a value that the transaction has read contradicts its own writes.
func (c *Client) checkRead(key string, got sut.Value) {
	want, known := c.written[key]
	sameData := got.Data == want.Data || want.onlySuffix && strings.HasSuffix(got.Data, want.Data)
	contradicts := known && (got.Present != want.Present || !sameData)
	if contradicts && c.missed == nil {
		c.missed = exchange.MissedOwnWrite{Key: key, Read: ownWrite{Value: got}.String(),
			Expected: want.String()}
	}
}

func (w ownWrite) String() string {
	const shown = 20 // bytes at each end of a long value
	text := "'" + w.Data + "'"
	if n := len(w.Data); n > 3*shown {
		text = fmt.Sprintf("'%s...%s' (%d bytes)", w.Data[:shown], w.Data[n-shown:], n)
	}
	switch {
	case !w.Present:
		return "no row"
	case !w.onlySuffix:
		return text
	case w.Data == "":
		return "a row"
	}
	return "a value that ends with " + text
}

// One in readBackEvery writing transactions reads its writes back. The others do not, since reads
// cause conflicts that could hide a bug in blind writes.
const readBackEvery = 3

// readBack reads the keys that the transaction has written. It does so in one of readBackEvery
// writing transactions, and whenever a write reported that it affected no row.
func (c *Client) readBack(ctx context.Context) error {
	if len(c.written) == 0 {
		return nil
	}
	c.writingTxns++
	if c.writingTxns%readBackEvery != 0 && !c.wroteNoRow {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(c.written)) {
		if _, err := c.read(ctx, c.config.Dialect.get, key); err != nil {
			return err
		}
	}
	return nil
}
