//go:build !linux

package sqltest

import "syscall"

func processAttributes() *syscall.SysProcAttr { return nil }
