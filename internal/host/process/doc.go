// Package process starts, detaches and kills child processes, and avoids needless wake-ups.
package process
