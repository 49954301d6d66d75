package scenario

import "time"

// demand is what the cluster must be able to do with the subject after the strike.
type demand struct {
	name, title string
	fault       string // that the demand needs
	// oneClient and manyClients say which number of clients the demand is about, if any. Many clients
	// hide a node that answers a request only when the next request comes.
	oneClient, manyClients bool
	// begin plans the start of the demand, and returns the step that ends it.
	begin func(b *builder) step
	// mayOverlap says that the demand may begin while the subject is still struck, so that the cluster
	// depends on the subject from the moment in which it comes back.
	mayOverlap bool
}

var demands = []*demand{
	{name: "needed", title: "the others that a majority can spare are killed; many clients",
		fault: kill, manyClients: true, begin: (*builder).killOthers, mayOverlap: true},
	{name: "needed-by-one", title: "the others that a majority can spare are killed; one client",
		fault: kill, oneClient: true, begin: (*builder).killOthers, mayOverlap: true},
	{name: "leads", title: "the subject is made the leader", fault: transfer,
		begin: func(b *builder) step { return b.begin(transfer, subject) }},
	{name: "restarts", title: "the subject works for a while, and is restarted", fault: kill,
		begin: func(b *builder) step {
			b.wait(100*time.Millisecond, 400*time.Millisecond)
			return b.begin(b.killOr(powerLoss), subject)
		}},
}

func (b *builder) killOthers() step { return b.begin(kill, others) }
