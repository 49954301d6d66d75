package tail

import "regexp"

// colourCode matches the escape sequences that set colours and other attributes of text.
var colourCode = regexp.MustCompile("\x1b\\[[0-9;:]*[mK]")

// WithoutColour returns the output of a program without its colour codes.
func WithoutColour(text string) string { return colourCode.ReplaceAllString(text, "") }
