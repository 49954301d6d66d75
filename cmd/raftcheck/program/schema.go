package program

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/command/schema"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func schemaCmd() *cobra.Command {
	const example = "raftcheck schema system > system.schema.json"
	kinds := strings.Join(schema.Kinds(), ", ")
	return &cobra.Command{
		Use:   "schema KIND",
		Short: "Print the JSON Schema of a YAML file format, for editors",
		Long: "Print a JSON Schema that lets an editor complete and check a YAML file.\n" +
			"KIND is one of " + kinds + ".\n\n" +
			"Files that raftcheck writes name the published schema in their first line. To work\n" +
			"offline, save the schema beside the file, and change that line to\n\n" +
			"  # yaml-language-server: $schema=./system.schema.json",
		Example:   "  " + example,
		ValidArgs: schema.Kinds(),
		Args:      wantArgs(1, example, "schema requires one of "+kinds),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := schema.Generate(args[0])
			if !slices.Contains(schema.Kinds(), args[0]) {
				return exit.Usagef("raftcheck schema --help", "%w", err)
			}
			if err == nil {
				_, err = cmd.OutOrStdout().Write(text)
			}
			return err
		},
	}
}
