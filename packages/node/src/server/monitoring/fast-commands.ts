/**
 * Commands whose duration hardly depends on the data. Reading the clock twice would be a large part of their cost, so only one call in 64
 * is timed. All other commands are always timed.
 */
export const FAST_COMMANDS: ReadonlySet<string> = new Set(
  `decr decrby del echo exec exists expire get getbit getset hexists hget hincrby hlen hset hsetnx hstrlen incr incrby llen lpush
   mset persist pexpire ping psetex pttl rpush sadd scard select set setex setnx sismember strlen time ttl type unlink xlen zadd
   zcard zincrby zscore`.split(/\s+/),
);

/** A larger request is never treated as brief. */
export const FAST_REQUEST_BYTES_MAX = 4096;
