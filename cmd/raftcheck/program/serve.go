package program

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/report/webserver"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func serveCmd() *cobra.Command {
	var runsDir, listen string
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Show all runs in a browser",
		Long: "Serve a web page with all saved runs, nights and comparisons until interrupted.\n" +
			"Only this machine can open it, unless --listen names an address that others can reach.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			root, err := os.OpenRoot(runsDir)
			if err != nil {
				return exit.With(exit.Usage, exit.WithHint(err, "--runs-dir names the runs directory"))
			}
			defer root.Close()
			l, err := net.Listen("tcp", listen)
			if err != nil {
				return exit.With(exit.Usage, exit.WithHint(err, "--listen 127.0.0.1:0 takes any free port"))
			}
			addr, err := netip.ParseAddrPort(l.Addr().String())
			server := webserver.Site{
				Store: root.FS(), Public: err == nil && !addr.Addr().IsLoopback(),
				Running: func(id string) bool { return store.Running(filepath.Join(runsDir, id)) },
				Log:     textLog(cmd.ErrOrStderr()),
			}
			fmt.Fprintf(cmd.OutOrStdout(), "http://%s\n", l.Addr())
			return serve(cmd.Context(), l, server.Handler())
		},
	}
	runsDirFlag(cmd.Flags(), &runsDir)
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:8642", "address to listen on")
	return cmd
}

// serve handles requests until ctx is done, which is not an error.
func serve(ctx context.Context, l net.Listener, h http.Handler) error {
	s := &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second}
	stop := context.AfterFunc(ctx, func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		_ = s.Shutdown(ctx) // remaining connections are closed when the process exits
	})
	defer stop()
	if err := s.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
