package secret

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"testing"
)

// tokens returns tokens of one of the usual shapes.
func tokens(rng *rand.Rand, shape, count int) (all []string) {
	for i := range count {
		random := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%c%c%c%c%c%c", rng.Int32N(0xd000),
			rng.Int32N(0xd000), rng.Int32N(0xd000), rng.Int32N(0xd000), rng.Int32N(0xd000), i))
		all = append(all, []string{
			fmt.Sprintf("%016x%016x", rng.Uint64(), rng.Uint64()),
			"eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJhbm4ifQ." + random,
			fmt.Sprintf("session-%06d", i),
			fmt.Sprintf(`%03x"%03x+%03x/%03x`, rng.IntN(4096), rng.IntN(4096), rng.IntN(4096), i),
		}[shape])
	}
	return all
}

// TestTheIndexMissesNoToken compares the index with a filter that knows the one token in a text.
func TestTheIndexMissesNoToken(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for shape := range 4 {
		l, all := NewLearned(), tokens(rng, shape, 30)
		for _, token := range all {
			l.Add(token)
		}
		for _, token := range all {
			quoted, _ := json.Marshal(token)
			for _, form := range []string{token, url.QueryEscape(token), string(quoted),
				base64.StdEncoding.EncodeToString([]byte("bob:"[:rng.IntN(3)] + token))} {
				text := []byte("is " + form + " valid")
				got, want := l.For(text).Bytes(text), NewFilter(token).Bytes(text)
				if !bytes.Contains(got, []byte(placeholder)) || len(got) > len(want) {
					t.Fatalf("%s: got %s, want %s", text, got, want)
				}
			}
			for _, cut := range []string{token[:len(token)-2], token[2:]} {
				if got := l.For([]byte(cut)).Text(cut); got == cut && NewFilter(token).Text(cut) != cut {
					t.Fatalf("the truncated %s became %s", token, got)
				}
			}
		}
	}
}

func TestTheIndexSelectsFewOfManyTokens(t *testing.T) {
	for shape := range 3 {
		l, all := NewLearned(), tokens(rand.New(rand.NewPCG(1, 2)), shape, 3000)
		for _, token := range all {
			l.Add(token)
		}
		if n := len(l.For([]byte("status 401: " + all[1500] + " has expired"))); n == 0 || n > 100 {
			t.Errorf("%s: got %d patterns, want a few", all[1500], n)
		}
	}
}

func TestValuesStayEqualOrDifferent(t *testing.T) {
	l := NewLearned()
	for _, value := range []string{"Zq81xPw7", "Zq81xPw7nK2m", "1", "1234", "leader"} {
		l.Add(value)
	}
	const document = `{"Zq81xPw7":["Zq81xPw7nK2m","is Zq81xPw7","1","1234",1234,"leader"]}`
	const want = `{"[secret 1]":["[secret 2]","is [secret 1]","1","1234",1234,"leader"]}`
	if got := string(l.Values([]byte(document))); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
