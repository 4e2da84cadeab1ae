package types

import "testing"

func TestExpiry(t *testing.T) {
	script(t, `
		expire k 10 => 0
		persist k => 0
		ttl k => -2
		expiretime k => -2
		set k v => OK
		ttl k => -1
		pexpiretime k => -1
		persist k => 0
		expire k 10 => 1
		ttl k => 10
		later 600
		ttl k => 9
		pttl k => 9400
		pexpiretime k => 1700000010000
		expiretime k => 1700000010
		persist k => 1
		pttl k => -1
		pexpireat k 1700000001000 => 1
		get k => "v"
		later 400
		get k => (nil)
		set k v => OK
		expireat k 1700000000 => 1
		exists k => 0
		set k v => OK
		expire k -1 => 1
		exists k => 0
		set k v => OK
		pexpire k 0 => 1
		exists k => 0
		set k v => OK
		expireat k 0 => 1
		exists k => 0
		set k v => OK
		expire k x => ERR value is not an integer or out of range
		expire k 9223372036854775807 => ERR invalid expire time in 'expire' command
		pexpire k 9223372036854775807 => ERR invalid expire time in 'pexpire' command
		expireat k -9223372036854775807 => ERR invalid expire time in 'expireat' command
		get k => "v"
	`)
}

func TestExpiryOnConditions(t *testing.T) {
	script(t, `
		expire k 10 nx => 0
		set k v => OK
		expire k 10 xx => 0
		expire k 10 gt => 0
		expire k 10 nx => 1
		expire k 20 nx => 0
		expire k 5 gt => 0
		expire k 10 gt => 0
		expire k 20 GT XX => 1
		expire k 30 lt => 0
		expire k 15 lt => 1
		ttl k => 15
		persist k => 1
		expire k 15 lt => 1
		expire k 15 nx xx => ERR NX and XX, GT or LT options at the same time are not compatible
		expire k 15 gt lt => ERR GT and LT options at the same time are not compatible
		expire k 15 ab => ERR Unsupported option ab
		expire k x ab => ERR Unsupported option ab
		ttl k => 15
	`)
}

func TestGetWithANewExpiry(t *testing.T) {
	script(t, `
		getex k ex 10 => (nil)
		getex k ex x => (nil)
		set k v => OK
		getex k => "v"
		pttl k => -1
		getex k ex 10 => "v"
		ttl k => 10
		getex k => "v"
		ttl k => 10
		getex k persist => "v"
		ttl k => -1
		getex k ex 10 persist => ERR syntax error
		getex k keepttl => ERR syntax error
		getex k px 0 => ERR invalid expire time in 'getex' command
		getex k pxat 1 => "v"
		exists k => 0
	`)
}
