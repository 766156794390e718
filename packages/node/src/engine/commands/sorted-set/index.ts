/** The sorted set family. */
import type { CommandSpec } from "../command.ts";
import { bzmpop } from "./pop/bzmpop.ts";
import { bzpopmax } from "./pop/bzpopmax.ts";
import { bzpopmin } from "./pop/bzpopmin.ts";
import { zadd } from "./zadd.ts";
import { zcard } from "./zcard.ts";
import { zcount } from "./range/zcount.ts";
import { zdiff } from "./combine/zdiff.ts";
import { zdiffstore } from "./combine/zdiffstore.ts";
import { zincrby } from "./zincrby.ts";
import { zinter } from "./combine/zinter.ts";
import { zintercard } from "./combine/zintercard.ts";
import { zinterstore } from "./combine/zinterstore.ts";
import { zlexcount } from "./range/zlexcount.ts";
import { zmpop } from "./pop/zmpop.ts";
import { zmscore } from "./zmscore.ts";
import { zpopmax } from "./pop/zpopmax.ts";
import { zpopmin } from "./pop/zpopmin.ts";
import { zrandmember } from "./zrandmember.ts";
import { zrange } from "./range/zrange.ts";
import { zrangebylex } from "./range/zrangebylex.ts";
import { zrangebyscore } from "./range/zrangebyscore.ts";
import { zrangestore } from "./range/zrangestore.ts";
import { zrank } from "./zrank.ts";
import { zrem } from "./zrem.ts";
import { zremrangebylex } from "./range/zremrangebylex.ts";
import { zremrangebyrank } from "./range/zremrangebyrank.ts";
import { zremrangebyscore } from "./range/zremrangebyscore.ts";
import { zrevrange } from "./range/zrevrange.ts";
import { zrevrangebylex } from "./range/zrevrangebylex.ts";
import { zrevrangebyscore } from "./range/zrevrangebyscore.ts";
import { zrevrank } from "./zrevrank.ts";
import { zscan } from "./zscan.ts";
import { zscore } from "./zscore.ts";
import { zunion } from "./combine/zunion.ts";
import { zunionstore } from "./combine/zunionstore.ts";

export const sortedSetCommands: readonly CommandSpec[] = [
  bzmpop,
  bzpopmax,
  bzpopmin,
  zadd,
  zcard,
  zcount,
  zdiff,
  zdiffstore,
  zincrby,
  zinter,
  zintercard,
  zinterstore,
  zlexcount,
  zmpop,
  zmscore,
  zpopmax,
  zpopmin,
  zrandmember,
  zrange,
  zrangebylex,
  zrangebyscore,
  zrangestore,
  zrank,
  zrem,
  zremrangebylex,
  zremrangebyrank,
  zremrangebyscore,
  zrevrange,
  zrevrangebylex,
  zrevrangebyscore,
  zrevrank,
  zscan,
  zscore,
  zunion,
  zunionstore,
];
