# The power fails when ext4 has made the name of a new file durable (after 5 s), but has not yet
# written its content (after 30 s).
steps:
  - {at: 7s, for: 1s, fault: disk-power, target: all, params: {fs: ext4}}
