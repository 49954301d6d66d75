# ZooKeeper with three participants and two observers. ../zookeeper-observers.yaml says how to make
# the image.
x-zookeeper: &zookeeper
  image: debian-zookeeper
  command:
    - sh
    - -c
    - |
      echo $$MY_ID > /data/myid
      exec java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
        -Dzookeeper.snapCount=${SNAP_COUNT:-100000} \
        -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-jdk14.jar \
        org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zoo.cfg

services:
  zoo1:
    <<: *zookeeper
    environment: {MY_ID: 1}
    volumes: ["zoo1:/data", "./zoo.cfg:/etc/zoo.cfg:ro"]
  zoo2:
    <<: *zookeeper
    environment: {MY_ID: 2}
    volumes: ["zoo2:/data", "./zoo.cfg:/etc/zoo.cfg:ro"]
  zoo3:
    <<: *zookeeper
    environment: {MY_ID: 3}
    volumes: ["zoo3:/data", "./zoo.cfg:/etc/zoo.cfg:ro"]
  observer1:
    <<: *zookeeper
    environment: {MY_ID: 4}
    volumes: ["observer1:/data", "./zoo.cfg:/etc/zoo.cfg:ro"]
  observer2:
    <<: *zookeeper
    environment: {MY_ID: 5}
    volumes: ["observer2:/data", "./zoo.cfg:/etc/zoo.cfg:ro"]

volumes:
  zoo1:
  zoo2:
  zoo3:
  observer1:
  observer2:
