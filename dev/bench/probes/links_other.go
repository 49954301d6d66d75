//go:build !linux

package main

import "errors"

func linkRuns(_, _ string) (stop func() error, _ error) {
	return nil, errors.New("measuring needs Linux")
}
