package executable

import (
	"debug/buildinfo"
	"debug/elf"
	"slices"
	"strings"
)

// IsGo reports whether the file at path is a Go program that leaves all timed waits to the Go
// runtime. The monotonic clock of such a program can be skewed, because it passes only relative
// timeouts to the kernel. Other programs may pass absolute deadlines, which the kernel compares
// with its own, unskewed clock. If the file cannot be read, IsGo returns false.
func IsGo(path string) bool {
	if _, err := buildinfo.ReadFile(path); err != nil {
		return false
	}
	f, err := elf.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	if !slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		return true // a static program
	}
	// Where a C compiler is installed, Go links programs with the C library to look up hosts and
	// users. That is harmless, unless code in other languages uses it to wait.
	libs, err := f.ImportedLibraries()
	if err != nil || slices.ContainsFunc(libs, func(lib string) bool { return !isLibC(lib) }) {
		return false
	}
	symbols, err := f.ImportedSymbols()
	return err == nil && !slices.ContainsFunc(symbols, func(s elf.ImportedSymbol) bool {
		return mayWaitForDeadline(s.Name)
	})
}

// isLibC reports whether a library is a part of the C library.
func isLibC(lib string) bool {
	name, _, _ := strings.Cut(lib, ".")
	return slices.Contains([]string{"libc", "libpthread", "libresolv", "ld-linux-x86-64",
		"ld-linux-aarch64"}, name)
}

// mayWaitForDeadline reports whether a C library function can wait for an absolute deadline, like
// pthread_cond_timedwait, clock_nanosleep and timerfd_settime, or gives access to such functions,
// like dlopen.
func mayWaitForDeadline(function string) bool {
	return function == "syscall" || strings.HasPrefix(function, "dlopen") ||
		strings.HasPrefix(function, "timer") || function == "clock_nanosleep" ||
		strings.Contains(function, "_timed") || strings.Contains(function, "_clockwait") ||
		strings.Contains(function, "_clocklock")
}

// IsBinary reports whether a file is an ELF program, rather than a script that starts one.
func IsBinary(path string) bool {
	f, err := elf.Open(path)
	if err != nil {
		return false
	}
	_ = f.Close()
	return true
}
