// Store is a program whose coverage the tests measure. It carries out a command from each line of
// its input, and then prints a line.
//
// The file ../store.covmeta is what it writes to GOCOVERDIR when it is built with -cover.
package main

import (
	"bufio"
	"fmt"
	"os"
)

var value int

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		switch lines.Text() {
		case "put":
			put()
		case "restore":
			restore()
		case "exit":
			shutDown()
		}
		fmt.Println(value)
	}
}

func put() {
	if value++; value > 100 {
		value = 0
	}
}

func restore() {
	value = 1
	value *= 2
	value *= 3
	value *= 7
}

func shutDown() { os.Exit(1) }
