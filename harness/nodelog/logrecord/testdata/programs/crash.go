// The argument selects how this program fails.
package main

import (
	"errors"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime/debug"
	"sync"

	"github.com/sirupsen/logrus"
	"go.uber.org/zap"
)

type entry struct{ term int }

//go:noinline
func apply(e *entry) { e.term++ }

func main() {
	log.Print("listening on port 7000")
	logger, _ := zap.NewProduction()
	console, _ := zap.NewDevelopment()
	switch os.Args[1] {
	case "panic":
		panic("commit index 9 is beyond the log")
	case "goroutine":
		go apply(nil)
		select {}
	case "unlock":
		new(sync.Mutex).Unlock()
	case "recovered":
		http.Get(httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			panic("no session")
		})).URL)
	case "zap-fatal":
		logger.Fatal("cannot open the log", zap.Error(errors.New("bad checksum")))
	case "zap-console-fatal":
		console.Fatal("member 3 was removed")
	case "logrus-fatal":
		logrus.Fatal("cannot restore snapshot 12")
	case "harmless":
		console.Warn("a panic here would be fatal")
		logger.Error("cannot send", zap.Error(errors.New("fatal: peer is gone")))
		logrus.Warn("FATAL errors are retried")
		slog.Error("cannot compact", "panic", false)
		log.Print("slow request")
		debug.PrintStack()
	}
}
