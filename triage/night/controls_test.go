package night

import (
	"testing"
	"time"
)

func TestOnlyControlsThatLackedTimeAskForBudget(t *testing.T) {
	ran := time.Unix(1, 0)
	for c, want := range map[Control]bool{{}: true, {Ran: ran, Advice: ControlNeedsTime}: true,
		{Ran: ran, Text: "the checker did not decide"}: false} {
		c.Result = ControlUndecided
		got := (&Results{Controls: []Control{c}}).controlUncertainties()
		if len(got) != 1 || (got[0].ToDo == RaiseBudget) != want {
			t.Errorf("%+v: got %+v, want advice on the budget: %v", c, got, want)
		}
	}
}
