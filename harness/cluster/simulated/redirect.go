package simulated

import (
	"context"
	"net"
	"net/netip"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
)

// redirector implements [relay.Network] for a relay that runs in the harness.
type redirector struct {
	*node
	args sandbox.RedirectArgs
}

// Listen implements [relay.Network].
func (r *redirector) Listen(port uint16) (*net.TCPListener, error) {
	lis, err := net.ListenTCP("tcp4", r.Source().(*net.TCPAddr))
	if err == nil {
		r.args = sandbox.RedirectArgs{Port: port, ListenerPort: uint16(lis.Addr().(*net.TCPAddr).Port)}
	}
	return lis, err
}

// Redirect implements [relay.Network].
func (r *redirector) Redirect(
	ctx context.Context, peers, added []netip.Addr,
) ([]netip.Addr, error) {
	r.args.Peers, r.args.Reset = peers, added
	return peers, r.Agent.Call(ctx, sandbox.OpRedirect, r.args, nil)
}

// Source implements [relay.Network].
func (r *redirector) Source() net.Addr { return &net.TCPAddr{IP: r.Node.Addr.AsSlice()} }

// Close implements [relay.Network].
func (r *redirector) Close() error {
	_, err := r.Redirect(context.Background(), nil, nil)
	return err
}
