//go:build !linux

package main

import (
	"context"
	"errors"
)

func runLitter(context.Context, []string) error { return errors.ErrUnsupported }
