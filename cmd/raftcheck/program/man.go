package program

import (
	"bufio"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/internal/version"
)

func manCmd() *cobra.Command {
	return &cobra.Command{
		Use: "man", Short: "Print the manual page",
		Long:    "Print the manual page, which contains the help of all commands, with all flags.",
		Example: "  raftcheck man > /usr/local/share/man/man1/raftcheck.1\n  raftcheck man | man -l -",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return writeMan(cmd.OutOrStdout(), cmd.Root())
		},
	}
}

// writeMan writes a manual page in troff with the help of root and of all visible commands.
func writeMan(w io.Writer, root *cobra.Command) error {
	out := bufio.NewWriter(w)
	fmt.Fprintf(out, ".TH RAFTCHECK 1 \"\" \"raftcheck %s\"\n.SH NAME\nraftcheck \\- %s\n",
		troff(version.String()), troff(root.Short))
	manCommand(out, root)
	fmt.Fprint(out, ".SH ENVIRONMENT\n.TP\n.B DOCKER_HOST\nThe Docker engine to use.\n"+
		".TP\n.B NO_COLOR\nIf it is set, nothing is coloured.\n")
	return out.Flush()
}

func manCommand(out io.Writer, c *cobra.Command) {
	fmt.Fprintf(out, ".SH %s\n.nf\n%s.fi\n", strings.ToUpper(c.CommandPath()),
		troff(describeCommand(c, flagGroups(c), "")))
	for _, g := range commandGroups(c) {
		for _, sub := range g.members {
			if sub.Name() != "help" && sub.Name() != "completion" && sub.Runnable() {
				manCommand(out, sub)
			}
		}
	}
}

// troff escapes characters with a meaning in troff.
func troff(s string) string {
	s = strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace(s)
	lines := strings.Split(s, "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, ".") || strings.HasPrefix(line, "'") {
			lines[i] = `\&` + line
		}
	}
	return strings.Join(lines, "\n")
}
