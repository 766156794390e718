/**
 * Requests whose reply has changed between two releases. Random requests may miss them, so every run makes them, on the sample keys.
 * `@` stands for the hash tag.
 */
import { requestsOf } from "./sample-keys.ts";

export const CHANGED_REQUESTS: readonly string[][] = requestsOf([
  // Changed in 0.2.0.
  "BLMPOP 1 1 @list LEFT",
  "BZMPOP -1 1 @scores MIN",
  "XGROUP SETID @empty-stream g 0 ENTRIESREAD 8",
  "XADD @empty-stream MAXLEN 0 1-1 a 1",
  "XINFO GROUPS @empty-stream",
  // Changed in 0.3.0.
  "JSON.SET @document $ [1,]",
  'JSON.SET @document $ {"n":1,}',
  "JSON.SET @document $ \xef\xbb\xbf1",
  "JSON.SET @document $ \xff\xfe",
  // Changed in 0.4.0.
  "BITCOUNT @bytes -1 -2 NONSENSE",
  "BLMOVE @list @list LEFT LEFT 1e20",
  "BLPOP @list 1e20",
  "BZMPOP 1e20 1 @scores MIN",
  "HEXPIRE @hash 100 FIELDS 1 a NX",
  "HEXPIRE @hash 100 FIELDS 2 a",
  "HEXPIRE @hash 100 NX XX FIELDS 1 a",
  "OBJECT HELP",
  "OBJECT REFCOUNT @number",
  "SCAN 0 NOVALUES",
  "SSCAN @set 0 NOVALUES 1",
  "XREAD STREAMS @stream @stream 0",
  "XREADGROUP GROUP g a STREAMS @stream +",
  "XREADGROUP GROUP g a STREAMS @stream @stream 0",
  "ZRANK @scores a NONSENSE",
  // Changed in 0.5.0.
  "DUMP @bloom",
  "PEXPIREAT @number 1800000000050000",
  "TIME",
  "UNLOCK @missing owner",
  "XREAD MAXCOUNT 1 STREAMS @stream 0",
]);
