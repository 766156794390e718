/** The accident of docs/operating/undo.md: under a busy queue, a script damages 3,000 of a million keys, and ten of them change again. */
import { join } from "node:path";
import type { Reader, Scene } from "./read-page.ts";

const PROGRAM = `node ${join(import.meta.dirname, "undo-accident.ts")}`;

/** The page's time and request differ in each run. */
const REAL = `words=("\${@/48211.3/$request}"); command ferrite "\${words[@]/14:02/$before}"`;
const AT_ACCIDENT: Scene = { before: `ferrite() { ${REAL}; }`, after: "unset -f ferrite" };
/** The undo leaves ten keys alone, so it exits with 2. */
const UNDO: Scene = {
  before: `ferrite() { ${REAL} > undo.txt; status=$?; }`,
  after: `unset -f ferrite; cat undo.txt; [ $status = 2 ] && [ "$(grep -c '^left alone: .* by shop ' undo.txt)" = 10 ] &&
    grep -q 'changed 3000 keys: 2990 restored, 10 left alone' undo.txt && ${PROGRAM} check`,
};

export function undoReader(devIsUp: string): Reader {
  const accident = (flags: string, folder: string): string => `
    begin '${devIsUp}' 'ferrite dev ${flags}'
    ${PROGRAM} fill
    begin 'keys and' 'ferrite backup ${folder} --archive 1s'
    begin 'the queue is busy' '${PROGRAM} queue'
    before=$(date -u +%FT%T.%3NZ) && ${PROGRAM} damage`;
  return {
    has: `mkdir -p /backups && ${accident("", "/backups/")}`,
    scenes: {
      "ferrite history cust:42 --archive /backups/": {
        after: `request=$(ferrite history cust:42 --by batch --archive /backups/ --json | jq -er '.requests[0].request')`,
      },
      "ferrite undo 48211.3 --archive /backups/": UNDO,
      "ferrite undo --since 14:02 --match 'cust:*' --overwrite --dry-run --archive /backups/":
        AT_ACCIDENT,
      "ferrite show cust:42 --at 14:02 --archive /backups/": {
        before: `ferrite() { ${REAL} | grep -x '"customer 42"'; }`,
        after: "unset -f ferrite",
      },
      "ferrite history cust:42 --archive /backups/shards/": {
        before: `kill -INT %3 %2 && wait %3 && wait %2 && kill -INT %1 && wait %1 && mkdir sharded && cd sharded
          ${accident("--shards 3 --nodes 1", "/backups/shards/")}
          ferrite() { command ferrite "$@" | grep ' batch '; }`,
        after: "unset -f ferrite",
      },
      "ferrite undo --since 14:02 --by batch --archive /backups/shards/": UNDO,
      "ferrite export cust.rdb --backup /backups/shards/ --to-time 14:02 --match 'cust:*'": {
        ...AT_ACCIDENT,
        after: "unset -f ferrite; redis-check-rdb cust.rdb | grep '1000000 keys read'",
      },
    },
  };
}
