# Loaded into Redis's test client. It keeps one failed test from failing or hiding the tests after it, and reports the
# tests that are skipped. It never changes a command of a test, a reply or an assertion.
#
# For Valkey's suite, the runner replaces the client's lowercase name throughout this file.

namespace eval harness {}

# Fails if a connection has nothing to read within the time limit, so that a test that would hang fails instead.
proc harness::await {fd} {
    if {[chan pending input $fd] > 0 || ![fconfigure $fd -blocking]} return
    set timer [after $::env(REPLY_TIMEOUT_MS) {set ::harness::readable 0}]
    fileevent $fd readable {set ::harness::readable 1}
    vwait ::harness::readable
    fileevent $fd readable {}
    after cancel $timer
    if {!$::harness::readable} {
        fail "no reply within $::env(REPLY_TIMEOUT_MS) ms"
    }
}

rename ::redis::redis_read_reply ::redis::read_reply_without_timeout
proc ::redis::redis_read_reply {id fd} {
    harness::await $fd
    read_reply_without_timeout $id $fd
}

# Ends a connection's transaction and drops its unread replies. Later tests may need the rest of its state, such as its
# protocol version. Returns whether the connection is usable.
proc harness::drain {client} {
    if {[catch {$client readraw 0; $client deferred 1; $client discard; $client echo drained}]} {return 0}
    while {[catch {$client read} reply] || $reply ne "drained"} {
        if {[regexp {^(I/O error|Bad protocol|assertion:|error reading)} $reply]} {return 0}
    }
    $client deferred 0
    return 1
}

# Does the cleanup that a failed test did not reach. Connections with an ID above last_id were opened by the test.
proc harness::clean_up {last_id} {
    set client [srv client]
    foreach id [array names ::redis::fd] {
        if {$id > $last_id && "::redis::redisHandle$id" ne $client} {
            ::redis::redisHandle$id close
        }
    }
    set admin [redis [srv host] [srv port]]
    foreach command {
        {script kill} {function kill} {client unpause} {config set maxmemory 0} {debug set-active-expire 1}
    } {
        catch {$admin {*}$command}
    }
    $admin close

    if {![harness::drain $client]} {
        catch {$client close}
        set server [lindex $::servers end]
        dict unset server client
        lset ::servers end $server
        reconnect
    }
}

rename test test_without_cleanup
proc test {args} {
    set failed $::num_failed
    set last_id $::redis::id
    uplevel 1 [list test_without_cleanup {*}$args]
    if {$::num_failed > $failed && $::external && [llength $::servers] > 0} {
        harness::clean_up $last_id
    }
}

# The suite reports an excluded block without its tests. This reports each test statement in the block's text.
proc harness::report_if_excluded {tags code} {
    if {[tags_acceptable [concat $::tags [string map {\" {}} $tags]] reason]} return
    foreach statement [regexp -all -inline -line {^\s*test\w* +[^ ].*$} $code] {
        send_data_packet $::test_server_fd ignore "[string trim $statement]: $reason"
    }
}

rename tags tags_without_report
proc tags {tags code} {
    harness::report_if_excluded $tags $code
    uplevel 1 [list tags_without_report $tags $code]
}

# Runs the statements of a server's block one by one. An error between tests counts as a failed test, where the suite
# would abandon the rest of the block.
proc harness::run_statements {code} {
    set statement ""
    foreach line [split $code \n] {
        if {![info complete [append statement $line \n]]} continue
        if {[catch {uplevel 1 $statement} message]} {
            set name "Statement: [lindex [split [string trim $statement] \n] 0]"
            send_data_packet $::test_server_fd err "$name in $::curfile\n$message"
        }
        set statement ""
    }
}

rename start_server start_server_without_report
proc start_server {options {code undefined}} {
    harness::report_if_excluded [expr {[dict exists $options tags] ? [dict get $options tags] : {}}] $code
    if {$::external && [llength $::servers] == 0} {
        set code [list harness::run_statements $code]
    }
    uplevel 1 [list start_server_without_report $options $code]
}
