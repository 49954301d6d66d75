package wire

// The ops that follow the text logs that a node's processes write to files.
const (
	// OpReadLogs returns a [LogText] for each log that has grown since the last call.
	OpReadLogs = "logs-read"
	// OpSkipLogs drops what has not been read. It precedes each start of the node, since faults and
	// their commands may have changed the files.
	OpSkipLogs = "logs-skip"
)

// LogText is the new text of a log file.
type LogText struct {
	// Path is the name under which the node opened the file.
	Path string `json:"path"`
	// Text consists of whole lines.
	Text []byte `json:"text,omitempty"`
	// Missed says why some lines were not read, or is empty.
	Missed string `json:"missed,omitempty"`
}
