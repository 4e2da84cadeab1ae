apiVersion: v2
name: shoal
description: A leaderless, always-writable, replicated key-value store that stock Redis clients use unchanged
type: application
# Both follow ShoalVersion in resp/version.go: go test ./test/deploy -update
version: 0.4.0
appVersion: "0.4.0"
keywords: [redis, valkey, dynamo, key-value, database]
