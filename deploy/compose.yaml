# Three nodes on one machine, from the root of the repository:
#   mkdir -p deploy/secrets && for x in password cluster-secret; do openssl rand -hex 32 >deploy/secrets/shoal-$x; done
#   docker compose -f deploy/compose.yaml up --build
#   redis-cli -a "$(cat deploy/secrets/shoal-password)" -p 6381 ping
# All have one name in the network, shoal, under which they find each other, whatever their addresses are.
# With SHOAL_STANDALONE=yes in the environment of the first start, they act as a single, strongly consistent Redis. Other
# containers then need only the address shoal:6379.
# With SHOAL_SENTINEL_PORT=26379, other containers can ask a:26379, b:26379 and c:26379 for the master mymaster, with the
# same password. The answer is an address in the Compose network, so that port is not published.
name: shoal

x-environment: &environment
  SHOAL_JOIN: shoal
  SHOAL_EXPECT: "3"
  SHOAL_STANDALONE: ${SHOAL_STANDALONE:-no}
  SHOAL_SENTINEL_PORT: ${SHOAL_SENTINEL_PORT:-0}
  SHOAL_SENTINEL_PASSWORD_FILE: /run/secrets/shoal-password

x-node: &node
  image: shoal
  build:
    context: ..
    dockerfile: deploy/Dockerfile
  networks:
    default:
      aliases: [shoal]
  secrets: [shoal-password, shoal-cluster-secret]
  restart: on-failure
  stop_grace_period: 15s

# Peers know a node by its DNS name, so they accept a container with an empty volume there as its replacement.
# The volumes need the long syntax: Compose reads a:/data as a path on the Windows drive A.
services:
  a:
    <<: *node
    hostname: a
    environment: {<<: *environment, SHOAL_ANNOUNCE_PEER: "a:16379"}
    ports: ["127.0.0.1:6379:6379"]
    volumes: [{type: volume, source: a, target: /data}]
  b:
    <<: *node
    hostname: b
    environment: {<<: *environment, SHOAL_ANNOUNCE_PEER: "b:16379"}
    ports: ["127.0.0.1:6380:6379"]
    volumes: [{type: volume, source: b, target: /data}]
  c:
    <<: *node
    hostname: c
    environment: {<<: *environment, SHOAL_ANNOUNCE_PEER: "c:16379"}
    ports: ["127.0.0.1:6381:6379"]
    volumes: [{type: volume, source: c, target: /data}]

volumes:
  a:
  b:
  c:

secrets:
  shoal-password:
    file: secrets/shoal-password
  shoal-cluster-secret:
    file: secrets/shoal-cluster-secret
