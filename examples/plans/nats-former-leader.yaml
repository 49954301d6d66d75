# NATS: a former leader drops the entries that it wrote while it was cut off one at a time, one for each message
# of the leader. If its successor fails meanwhile, only heartbeats come, and the stream waits for all of that.
# The first leader steps down after 10 to 20 s.
steps:
  - {at: 1s, for: 23s, fault: partition-leader}
  - {at: 23s, for: 50s, fault: kill, target: leader}
