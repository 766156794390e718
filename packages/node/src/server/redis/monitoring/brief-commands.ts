/**
 * Commands whose time hardly depends on what they find. To look at the clock before and after each of them would take a good part
 * of what they take themselves, so one call in 64 is timed; all others are timed always.
 */
export const BRIEF_COMMANDS: ReadonlySet<string> = new Set(
  `decr decrby del echo exec exists expire get getbit getset hexists hget hincrby hlen hset hsetnx hstrlen incr incrby llen lpush
   mset persist pexpire ping psetex pttl rpush sadd scard select set setex setnx sismember strlen time ttl type unlink xlen zadd
   zcard zincrby zscore`.split(/\s+/),
);

/** Of one request: with more arguments than fit, or larger ones, no command is brief. */
export const BRIEF_REQUEST_BYTES_MAX = 4096;
