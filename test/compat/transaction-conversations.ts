/** Scripted transaction sessions. Each line has a client name and a request, and `pause` waits 3.5 s. */
export const CONVERSATIONS: Readonly<Record<string, string>> = {
  "a command that cannot be queued aborts the transaction": `
    a> MULTI
    a> SET k 1
    a> SET k
    a> NOSUCH x
    a> CLIENT NOSUCH
    a> EXEC
    a> EXISTS k
    a> EXEC`,
  "a command that fails during EXEC does not stop the others": `
    a> SET word abc
    a> MULTI
    a> INCR word
    a> SET after 1
    a> LPUSH word x
    a> EXEC
    a> GET after`,
  "another client's write of the same value counts as a change": `
    b> SET stock 5
    a> WATCH stock
    b> SET stock 5
    a> MULTI
    a> DECR stock
    a> EXEC
    a> MULTI
    a> DECR stock
    a> EXEC`,
  "a client's own writes after WATCH count, and UNWATCH, DISCARD and EXEC clear the watch": `
    a> WATCH k
    a> SET k 1
    a> MULTI
    a> GET k
    a> EXEC
    a> WATCH k
    a> SET k 2
    a> UNWATCH
    a> MULTI
    a> EXEC
    a> WATCH k
    a> SET k 3
    a> MULTI
    a> DISCARD
    a> MULTI
    a> PING
    a> EXEC
    a> WATCH k
    a> SET k 4
    a> WATCH k
    a> MULTI
    a> SET
    a> EXEC
    a> MULTI
    a> PING
    a> EXEC`,
  "writes that change nothing do not touch a watched key": `
    a> SADD s a
    a> HSET h f 1
    a> WATCH s h none
    b> SADD s a
    b> SREM s zzz
    b> DEL none
    b> EXPIRE none 10
    a> MULTI
    a> PING
    a> EXEC`,
  "a watched key that expires counts as changed, but not one that had already expired": `
    b> SET lease 1 PX 3000
    b> WATCH lease
    b> pause
    b> MULTI
    b> PING
    b> EXEC
    b> WATCH lease
    b> pause
    b> MULTI
    b> SET lease 2
    b> EXEC`,
  "FLUSHALL changes only watched keys that exist": `
    a> WATCH none
    b> FLUSHALL
    a> MULTI
    a> PING
    a> EXEC
    a> SET k 1
    a> WATCH k
    b> FLUSHALL
    a> MULTI
    a> SET k 2
    a> EXEC`,
  "a transaction may change the database, and watches the keys of the one in which it began": `
    a> SET k 0
    a> SELECT 1
    a> WATCH k
    b> SET k other
    a> MULTI
    a> INCR k
    a> SELECT 2
    a> INCR k
    a> GET k
    a> SELECT 99
    a> INCRBY k 5
    a> EXEC
    a> GET k
    a> DBSIZE
    a> SELECT 1
    a> GET k
    a> WATCH k
    b> SELECT 1
    b> SET k changed
    a> SELECT 0
    a> MULTI
    a> GET k
    a> EXEC
    a> WATCH k
    b> FLUSHDB
    a> MULTI
    a> GET k
    a> EXEC
    b> SELECT 0
    a> FLUSHALL`,
  // EXISTS waits until the node has applied the last SWAPDB. One that is still in flight at EXEC counts as a change of
  // every key.
  "SWAPDB changes a watched key, unless the key is in neither database": `
    a> SET k 0
    a> WATCH k
    b> SWAPDB 0 1
    a> MULTI
    a> DBSIZE
    a> EXEC
    a> WATCH k
    b> SWAPDB 1 0
    a> MULTI
    a> DBSIZE
    a> EXEC
    a> WATCH nosuch
    b> SWAPDB 0 15
    a> EXISTS nosuch
    a> MULTI
    a> SET k 2
    a> SWAPDB 15 0
    a> GET k
    a> SWAPDB 0 99
    a> SWAPDB 0 x
    a> EXEC
    a> SELECT 15
    a> GET k
    a> EVAL "redis.call('SWAPDB', 0, 15) return redis.call('GET', 'k')" 0
    a> FLUSHALL`,
  "MULTI and WATCH are refused inside a transaction, which stays open": `
    a> MULTI
    a> MULTI
    a> WATCH k
    a> INCR k
    a> UNWATCH
    a> EXEC
    a> DISCARD
    a> EXEC`,
  "wrong numbers of arguments": `
    a> MULTI
    a> SET k 1
    a> EXEC x
    a> EXEC
    a> MULTI
    a> MULTI x
    a> EXEC
    a> MULTI
    a> DISCARD x
    a> DISCARD
    a> MULTI
    a> WATCH
    a> EXEC`,
  "RESET discards the transaction": `
    a> WATCH z
    a> MULTI
    a> SET k 1
    a> RESET
    a> EXEC
    a> GET k`,
  "connection commands run at their position in the transaction": `
    a> MULTI
    a> SET k 1
    a> CLIENT SETNAME me
    a> CLIENT GETNAME
    a> ECHO between
    a> SELECT 99
    a> HELLO 3
    a> HGETALL nothing
    a> MONITOR
    a> EXEC
    a> HELLO 2
    a> CLIENT GETNAME`,
  "CLIENT REPLY ON inside a transaction": `
    a> MULTI
    a> SET k 1
    a> CLIENT REPLY ON
    a> GET k
    a> EXEC`,
  "ACL rules deny commands as they are queued, and can deny EXEC itself (F41)": `
    a> ACL SETUSER bob on nopass ~a* +@all -get -discard
    b> AUTH bob x
    b> MULTI
    b> GET a
    b> SET b 1
    b> EXEC
    a> ACL SETUSER bob -exec
    b> MULTI
    b> SET a 1
    b> EXEC
    b> EXEC
    a> ACL DELUSER bob`,
  "WATCH needs read permission (F37)": `
    a> ACL SETUSER bob on nopass %R~a* %W~b* +@all
    b> AUTH bob x
    b> WATCH b
    b> WATCH a b
    b> WATCH c
    b> WATCH a
    b> MULTI
    b> SET b 1
    b> EXEC
    a> ACL DELUSER bob`,
  // Redis 8.8 does not check the keys of a queued command again, as Ferrite does, so only commands are revoked here.
  "ACL changes before EXEC deny single queued commands, and the others run": `
    a> ACL SETUSER bob on nopass ~* +@all
    b> AUTH bob x
    b> MULTI
    b> GET a
    b> SET b 1
    b> EXISTS d
    b> INCR b
    a> ACL SETUSER bob resetkeys ~b %R~d ~a -@all +set +exec +exists
    b> EXEC
    a> MGET b c
    a> ACL DELUSER bob`,
  "maxmemory is exceeded before or during a transaction": `
    a> SET big 12345678901234567890
    a> CONFIG SET maxmemory 1
    a> MULTI
    a> GET a
    a> PING
    a> EXEC
    a> CONFIG SET maxmemory 0
    d> MULTI
    d> SET a 1
    d> GET a
    a> CONFIG SET maxmemory 1
    d> EXEC
    d> EXEC
    a> CONFIG SET maxmemory 0`,
};
