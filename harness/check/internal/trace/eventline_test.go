package trace

import "testing"

func TestPaddingIsRestored(t *testing.T) {
	const begin = `{"seq":1,"ev":"apply","value":"7","value_padding":2,"old":"6","old_padding":`
	for _, end := range []string{"1}", " 1}"} { // with the scanner, and with encoding/json
		if l, ok := parseLine([]byte(begin + end)); !ok || l.Value != "7  " || *l.Old != "6 " {
			t.Errorf("%q: got %+v, %t", end, l, ok)
		}
	}
	l, _ := parseLine([]byte(`{"seq":1,"ev":"apply","txn":{"then":[{"value":"7", "value_padding":2}]}}`))
	if want := `{"then":[{"value":"7  "}]}`; string(l.Txn) != want {
		t.Errorf("got %s, want %s", l.Txn, want)
	}
	if _, ok := parseLine([]byte(begin + "99999999999}")); ok {
		t.Error("a line with 100 GB of padding was accepted")
	}
}
