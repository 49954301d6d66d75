package formats

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// PorcupinePage is the name of the format of porcupine's HTML visualization.
const PorcupinePage = "a porcupine visualization"

// newPorcupineReader reads porcupine's HTML visualization of a history. There, each operation has
// the description that the test program gave it, such as get('x') -> 'y'.
func newPorcupineReader(in *bufio.Reader) (Records, error) {
	for lines := 0; ; lines++ {
		line, err := in.ReadString('\n')
		if _, data, found := strings.Cut(line, "const data = "); found {
			var all json.RawMessage
			if err := json.NewDecoder(io.MultiReader(strings.NewReader(data), in)).Decode(&all); err != nil {
				return nil, fmt.Errorf("the data of the porcupine visualization: %w", err)
			}
			all = append(bytes.Repeat([]byte{'\n'}, lines), all...) // keep the line numbers
			return ednjson.NewJSONReader(bytes.NewReader(all), "Partitions", "History"), nil
		}
		if errors.Is(err, io.EOF) {
			return nil, errors.New("the porcupine visualization has no data")
		}
		if err != nil {
			return nil, err
		}
	}
}
