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
	// realFraming is [framing] for a line that is not masked.
	realFraming = regexp.MustCompile(`^(panic: |fatal error: |==\d+== ?|` +
		`thread '.*?'( \(\d+\))? panicked at |Exception in thread ".*?" )| \[recovered[^\]]*\]|:$`)
	exitPrefix = regexp.MustCompile(`^` + ExitPrefix + `-?\d+(: |$)`)
)

// Readable returns the message in a line of a log for people: like [Stable], but with the real
// words. It shortens a long message between words.
func Readable(line string) string {
	var why string
	isCut := utf8.RuneCountInString(line) >= excerptLength
	if at := structured.FindStringSubmatchIndex(line); at != nil {
		message := line[at[2]:at[3]]
		if text := errorField(line); text != "" && text != message {
			why = errorSeparator + shorten(oneLine(unescape(text)), false)
		}
		line, isCut = unescape(message), !strings.HasPrefix(line[at[3]:], `"`)
	}
	line = oneLine(line)
	line = cmp.Or(realFraming.ReplaceAllString(timestamps.ReplaceAllString(line, ""), ""), line)
	where := function.FindString(line)
	return shorten(strings.TrimSuffix(line, where), isCut) + where + why
}

// PatternOf returns the [Message.Pattern] for a [Message.Quote], as far as the quote shows it.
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
