package render

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestTableAlignsNumbersAndSharesRemarks(t *testing.T) {
	table := Table{Head: []string{"run", "ops", "link", "why"}, Below: true, Rows: [][]string{
		{"first", "7", "", "no time | left"}, {"second", "1200", "", "no time | left"},
		{"third", "30", "", ""},
	}}
	for what, c := range map[string][2]string{
		"text": {table.Text(), "run      ops\n" +
			"first      7\n" +
			"second  1200\n" +
			"         no time | left\n" +
			"third     30\n"},
		"Markdown": {table.Markdown(), "| run | ops | why |\n|---|--:|---|\n" +
			"| first | 7 | no time \\| left |\n| second | 1200 | no time \\| left |\n| third | 30 |  |\n"},
	} {
		if d := cmp.Diff(c[0], c[1]); d != "" {
			t.Errorf("%s (-got +want)\n%s", what, d)
		}
	}
}
