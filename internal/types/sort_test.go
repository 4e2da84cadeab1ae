package types

import "testing"

// The replies are those of redis-server 7.0.15.
func TestSort(t *testing.T) {
	newStore(t).dialogue(`
		rpush {k}l 3 1 10 2 => 4
		sort {k}l => [1 2 3 10]
		sort {k}l desc => [10 3 2 1]
		sort {k}l alpha => [1 10 2 3]
		sort {k}l limit 1 2 => [2 3]
		sort {k}l limit -5 2 desc => [10 3]
		sort {k}l limit 9 2 => []
		sort {k}l by nosort => [3 1 10 2]
		sort {k}l by nosort desc limit 0 2 => [2 10]
		set {k}w1 5 => OK
		set {k}w2 1 => OK
		set {k}w3 3 => OK
		sort {k}l by {k}w* => [10 2 3 1]
		sort {k}l by {k}w* get # get {k}w* => [10 (nil) 2 1 3 3 1 5]
		hset {k}h1 name one age 7 => 2
		hset {k}h3 name three age 2 => 2
		sort {k}l by {k}h*->age get {k}h*->name => [(nil) (nil) three one]
		sort {k}l by {k}h*->name alpha get # => [10 2 1 3]
		sort {k}l get fixed => [(nil) (nil) (nil) (nil)]
		sort {k}l by {k}w* store {k}to => 4
		sort {k}l get {k}w* store {k}to => 4
		sort {k}missing store {k}to => 0
		exists {k}to => 0
		sort {k}missing => []
		zadd {k}z 3 a 1 b 2 c => 3
		sort {k}z by nosort => [b c a]
		sort {k}z by nosort desc limit 0 1 => [a]
		sort {k}z alpha desc => [c b a]
		sort {k}z => ERR One or more scores can't be converted into double
		sort_ro {k}l desc => [10 3 2 1]
		sort_ro {k}l store {k}x => ERR syntax error
		sort {k}h1 => WRONGTYPE Operation against a key holding the wrong kind of value
		sort {k}l limit a 1 => ERR value is not an integer or out of range
		sort {k}l limit 1 => ERR syntax error
		sort {k}l what => ERR syntax error
	`)
}
