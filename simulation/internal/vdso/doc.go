// Package vdso builds the library through which simulated programs read their clocks, in place of
// the kernel's vDSO. A reading needs no trap: it comes from a page that the tracer shares with all
// programs.
//
//	offset 0      an ELF header with the symbols, and their code
//	offset 4096   [Shared]
package vdso
