# Three nodes of rqlite that form their cluster by themselves, as its manual describes under
# "Automatic clustering". The entry point of the image adds the data directory.
services:
  rqlite1:
    image: rqlite/rqlite
    command: >-
      -node-id=rqlite1 -http-addr=0.0.0.0:4001 -http-adv-addr=rqlite1:4001
      -raft-addr=0.0.0.0:4002 -raft-adv-addr=rqlite1:4002
      -bootstrap-expect=3 -join=rqlite1:4002,rqlite2:4002,rqlite3:4002 ${DATA_ARGUMENT:-}
    volumes: ["rqlite1:/rqlite/file"]
  rqlite2:
    image: rqlite/rqlite
    command: >-
      -node-id=rqlite2 -http-addr=0.0.0.0:4001 -http-adv-addr=rqlite2:4001
      -raft-addr=0.0.0.0:4002 -raft-adv-addr=rqlite2:4002
      -bootstrap-expect=3 -join=rqlite1:4002,rqlite2:4002,rqlite3:4002 ${DATA_ARGUMENT:-}
    volumes: ["rqlite2:/rqlite/file"]
  rqlite3:
    image: rqlite/rqlite
    command: >-
      -node-id=rqlite3 -http-addr=0.0.0.0:4001 -http-adv-addr=rqlite3:4001
      -raft-addr=0.0.0.0:4002 -raft-adv-addr=rqlite3:4002
      -bootstrap-expect=3 -join=rqlite1:4002,rqlite2:4002,rqlite3:4002 ${DATA_ARGUMENT:-}
    volumes: ["rqlite3:/rqlite/file"]

volumes:
  rqlite1:
  rqlite2:
  rqlite3:
