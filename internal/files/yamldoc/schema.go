package yamldoc

// SchemaComment returns the comment, without its "#", that tells editors where to find the JSON
// Schema of a kind of file. It names the newest schema, which accepts the files of every release,
// so that a file needs no change when raftcheck is upgraded.
func SchemaComment(kind string) string {
	return "yaml-language-server: $schema=" +
		"https://raw.githubusercontent.com/raftcheck/raftcheck/HEAD/schemas/" + kind + ".json"
}
