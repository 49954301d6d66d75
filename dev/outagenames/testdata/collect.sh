#!/bin/sh
# collect.sh MUTANT runs a mutant without traces under random plans, until it has failed eight times
# or has had 40 plans. It saves the histories of the failures in bin/outages, and skips a mutant
# that has a directory there.
set -eu
out=bin/outages/$1
[ ! -d "$out" ] || exit 0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/failed"
sed '/^trace: true/d; /^binary:/d; s/--trace-entries/--no-trace/
	s/--heartbeat=10ms/--heartbeat=40ms/; s/--election-timeout=50ms/--election-timeout=200ms/' examples/raftnode.yaml >"$work/system.yaml"
binary=$(bin/raftcheck-dev mutants build "$1" --runtime local)

failed=0
for seed in $(seq 5 44); do
	if [ $((seed % 2)) = 0 ]; then
		interval=1800ms duration=1200ms faults=partition-leader,partition-halves,partition-oneway,pause,kill
		faults=$faults,kill-all,network-reset,messages-loss,disk-stall,disk-full,membership-transfer
	else
		interval=4s duration=3s faults=partition-halves,pause,kill,disk-stall,disk-full
	fi
	code=0
	bin/raftcheck test --system "$work/system.yaml" --binary "$binary" --runtime local --nodes 3 \
		--system-option snapshot_entries=20 --system-option keep_tail=5 \
		--system-option timeouts=short \
		--workload register --rate 60 --concurrency 6 --time-limit 23s --crash-states none \
		--faults $faults --fault-interval $interval --fault-duration $duration --seed "$seed" \
		--availability-limit 3s --recovery-limit 3s --runs-dir "$work/runs" --quiet >/dev/null || code=$?
	[ $code -le 2 ] || exit $code
	[ $code = 1 ] || continue
	cp "$work/runs/latest/history.jsonl" "$work/failed/$seed.jsonl"
	failed=$((failed + 1))
	[ $failed -lt 8 ] || break
done
mkdir -p bin/outages
mv "$work/failed" "$out"
