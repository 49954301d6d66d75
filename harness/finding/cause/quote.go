package cause

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

var (
	// timestamps matches the dates and times that begin a line, in the forms of RFC 3339, Go's log
	// package, syslog, ctime and glog.
	timestamps = regexp.MustCompile(`^(\[?(\d{2,4}[-/]\d\d[-/]\d{2,4}[T -]|[IWEF]\d{4,8} |` +
		`([A-Z][a-z]{2} ){1,2}\d\d? )?\d\d?:\d\d(:\d\d)?([.,]\d+)?(Z| ?[+-]\d\d:?\d\d| UTC)?` +
		`( 20\d\d)?\]? )+`)
	// unmaskedFraming is [maskedFraming] for a line that is not masked.
	unmaskedFraming = regexp.MustCompile(`^(panic: |fatal error: |==\d+== ?|` +
		`thread '.*?'( \(\d+\))? panicked at |Exception in thread ".*?" )| \[recovered[^\]]*\]|:$`)
	exitPrefix = regexp.MustCompile(`^` + ExitPrefix + `-?\d+(: |$)`)
)

// Readable returns the message of a log line for display. Unlike [Stable], it does not mask the
// words that vary between runs. It shortens a long message at a word boundary.
func Readable(line string) string {
	var errorSuffix string
	isCut := utf8.RuneCountInString(line) >= excerptLength
	if at := structuredMessage.FindStringSubmatchIndex(line); at != nil {
		message := line[at[2]:at[3]]
		if text := errorField(line); text != "" && text != message {
			errorSuffix = errorSeparator + shorten(oneLine(unescape(text)), false)
		}
		line, isCut = unescape(message), !strings.HasPrefix(line[at[3]:], `"`)
	}
	line = oneLine(line)
	line = cmp.Or(unmaskedFraming.ReplaceAllString(timestamps.ReplaceAllString(line, ""), ""), line)
	function := functionSuffix.FindString(line)
	return shorten(strings.TrimSuffix(line, function), isCut) + function + errorSuffix
}

// PatternOf converts a [Message.Quote] to a [Message.Pattern]. If the quote was shortened, the
// result may differ from the pattern of the original line.
func PatternOf(quote string, nodes ...string) string {
	code := exitPrefix.FindString(quote)
	message, why, _ := strings.Cut(quote[len(code):], errorSeparator)
	return code + Stable(message, nodes...) + stableError(why, message, nodes)
}

// oneLine returns a text without colours, control characters and repeated spaces.
func oneLine(text string) string {
	return strings.TrimSpace(unprintable.ReplaceAllString(string([]rune(text)), " "))
}

// unescape decodes the inside of a string of JSON or logfmt, if it is valid.
func unescape(text string) string {
	if plain, err := strconv.Unquote(`"` + text + `"`); err == nil {
		return plain
	}
	return text
}

// shorten ends a text after a whole word if it is long, or if it was cut already.
func shorten(text string, isCut bool) string {
	head := fmt.Sprintf("%.160s", text)
	if head == text && !isCut {
		return text
	}
	if at := strings.LastIndexByte(head, ' '); at > 0 {
		head = head[:at]
	}
	return head + " …"
}
