package tmpl

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"math/big"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"text/template"
)

// templateFuncs returns the template functions that add to Go's own, or replace them.
func templateFuncs() template.FuncMap {
	return template.FuncMap{
		"eq": equality(), "ne": comparison("ne"), "lt": comparison("lt"), "le": comparison("le"),
		"gt": comparison("gt"), "ge": comparison("ge"),
		"add": arithmetic((*big.Int).Add), "sub": arithmetic((*big.Int).Sub),
		"mul": arithmetic((*big.Int).Mul), "div": arithmetic((*big.Int).Div),
		"mod":   arithmetic((*big.Int).Mod),
		"crc32": func(s string) int64 { return int64(crc32.ChecksumIEEE([]byte(s))) },
		"b64":   onText(func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }),
		"unb64": func(s any) (string, error) {
			raw, err := base64.StdEncoding.DecodeString(fmt.Sprint(s))
			return string(raw), err
		},
		"json": func(v any) (string, error) {
			raw, err := json.Marshal(v)
			return string(raw), err
		},
		"path": onText(url.PathEscape),
		"find": findPattern,
		"nodes": func(layout, sep string, all []Node) string {
			var parts []string
			for _, n := range all {
				parts = append(parts, strings.NewReplacer("ID", n.ID, "ADDR", n.Addr, "NUMBER",
					strconv.Itoa(n.Number)).Replace(layout))
			}
			return strings.Join(parts, sep)
		},
		"hasPrefix": func(s any, prefix string) bool { return strings.HasPrefix(fmt.Sprint(s), prefix) },
		"trim":      onText(strings.TrimSpace),
		"contains":  func(s any, part string) bool { return strings.Contains(fmt.Sprint(s), part) },
	}
}

// arithmetic returns a template function for two integers, which may be written as text. Package
// template turns the panic of a division by zero into an error.
func arithmetic(op func(result, a, b *big.Int) *big.Int) func(a, b any) (any, error) {
	return func(a, b any) (any, error) {
		if a == nil || b == nil {
			return nil, ErrMissing
		}
		var operands [2]big.Int
		for i, v := range []string{fmt.Sprint(a), fmt.Sprint(b)} {
			if _, ok := operands[i].SetString(v[:min(len(v), maxDigits)], 10); !ok || len(v) > maxDigits {
				return nil, fmt.Errorf("%.40q is not an integer", v)
			}
		}
		result := op(new(big.Int), &operands[0], &operands[1])
		if result.IsInt64() {
			return result.Int64(), nil // which index and if accept
		}
		return result, nil
	}
}

// findPattern returns the last group of the first match of a regular expression, the match itself
// if the expression has no group, or "" if nothing matches.
func findPattern(pattern string, in any) (string, error) {
	re, err := regexp.Compile(pattern)
	if err != nil {
		return "", err
	}
	if groups := re.FindStringSubmatch(fmt.Sprint(in)); groups != nil {
		return groups[len(groups)-1], nil
	}
	return "", nil
}
