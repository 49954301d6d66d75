package secret

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// IsBinary reports whether data is not text.
func IsBinary(data string) bool { return !utf8.ValidString(data) || strings.Contains(data, "\x00") }

// formsOf returns the forms in which a secret text may appear in output: unchanged, in Base64, also
// as a part of a URL, and as single lines, since output arrives line by line.
func formsOf(text string) []string {
	forms := slices.Concat(Base64Forms(text), Base64Forms(url.QueryEscape(text)), []string{text})
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); len(line) >= shortestSecret {
			forms = append(forms, line)
		}
	}
	return forms
}

// Base64Forms returns the ways in which data can appear inside a longer Base64 text. The encoding
// depends on the offset of data modulo 3, and on the alphabet.
func Base64Forms(data string) (forms []string) {
	for offset := range 3 {
		padded := append(make([]byte, offset), data...)
		from, to := (offset*8+5)/6, len(padded)*8/6 // the digits that depend on the data alone
		forms = append(forms, base64.StdEncoding.EncodeToString(padded)[from:to],
			base64.URLEncoding.EncodeToString(padded)[from:to])
	}
	return forms
}

// maxPatternBytes is the size of the largest binary secret whose Base64 forms get a regular
// expression. The expression also finds a form that is escaped or truncated. For a larger secret,
// such as a whole key store, the expression would be too large, so only exact occurrences are
// found.
const maxPatternBytes = 256

// binaryForms returns binary data as it is and as programs print it. Zero bytes at its ends are
// left out, since they cannot be told from padding.
func binaryForms(data string) []string {
	if data = strings.Trim(data, "\x00"); len(data) < shortestSecret {
		return nil
	}
	quoted, decimal := strconv.Quote(data), strings.Trim(fmt.Sprintf("%d", []byte(data)), "[]")
	forms := append(Base64Forms(data), data, string([]rune(data)), quoted[1:len(quoted)-1],
		fmt.Sprintf("%x", data), fmt.Sprintf("%X", data), decimal, strings.ReplaceAll(decimal, " ", ", "))
	for line := range strings.SplitSeq(data, "\n") {
		distinct := slices.Compact(slices.Sorted(slices.Values([]byte(line))))
		if len(distinct) >= distinctiveLength && IsBinary(line) {
			forms = append(forms, line)
		}
	}
	return forms
}
