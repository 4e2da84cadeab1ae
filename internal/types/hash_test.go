package types

import "testing"

func TestHashes(t *testing.T) {
	script(t, `
		hset h a 1 b 2 => 2
		hset h b 3 c 4 => 1
		hget h b => "3"
		hget h x => (nil)
		hlen h => 3
		type h => hash
		get h => WRONGTYPE Operation against a key holding the wrong kind of value
		hset h a 1 b => ERR wrong number of arguments for 'hset' command
		hdel h a x a => 1
		hdel h b c => 2
		exists h => 0
		hlen h => 0
		set s v => OK
		hset s a 1 => WRONGTYPE Operation against a key holding the wrong kind of value
		hget s a => WRONGTYPE Operation against a key holding the wrong kind of value
	`)
}

func TestAHashExpiresAsAWhole(t *testing.T) {
	script(t, `
		hset h a 1 b 2 => 2
		expire h 10 => 1
		ttl h => 10
		later 5000
		hset h c 3 => 1
		ttl h => 5
		hdel h a => 1
		ttl h => 5
		persist h => 1
		ttl h => -1
		expire h 1 => 1
		later 1000
		exists h => 0
		hset h d 4 => 1
		ttl h => -1
		hlen h => 1
	`)
}

func TestFieldsOfAHash(t *testing.T) {
	script(t, `
		hmset h a 1 b 22 => OK
		hmset h a 1 b => ERR wrong number of arguments for 'hmset' command
		hsetnx h a 9 => 0
		hsetnx h c 333 => 1
		hexists h c => 1
		hexists h d => 0
		hstrlen h c => 3
		hstrlen h d => 0
		hmget h a d b => [1 (nil) 22]
		hkeys h => [a b c]
		hvals h => [1 22 333]
		hgetall h => [a:1 b:22 c:333]
		hmget missing a => [(nil)]
		hkeys missing => []
		hgetall missing => []
	`)
}

func TestNumbersInAHash(t *testing.T) {
	script(t, `
		hincrby h n 5 => 5
		hincrby h n -7 => -2
		hget h n => "-2"
		hincrby h n x => ERR value is not an integer or out of range
		hset h s abc big 9223372036854775807 => 2
		hincrby h s 1 => ERR hash value is not an integer
		hincrby h big 1 => ERR increment or decrement would overflow
		hincrbyfloat h n 0.5 => "-1.5"
		hincrbyfloat h new 5.0e3 => "5000"
		hincrbyfloat h s 1 => ERR hash value is not a float
		hincrbyfloat h n abc => ERR value is not a valid float
		hincrbyfloat h n inf => ERR value is NaN or Infinity
		hlen h => 4
	`)
}
