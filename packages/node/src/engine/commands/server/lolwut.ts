import { BASE_LEVEL } from "../../feature-level.ts";
import { arg, edge, optional } from "../builders.ts";
import type { EdgeCommand } from "../command.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { parseSmallInteger } from "../arguments/integer.ts";
import { REDIS_VERSION } from "../redis-version.ts";
import { drawFilings, FILINGS_DEFAULTS } from "./iron-filings.ts";

/** LOLWUT [VERSION version] [columns [rows [distance]]] */
export const lolwut: EdgeCommand = edge("lolwut", "server", {
  summary: "Displays computer art and the version",
  differs:
    "draws iron filings around a magnet; the arguments set the width, height and distance " +
    "between the poles",
  complexity: "",
  since: "5.0.0",
  arity: -1,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  arguments: [optional(arg("version", "integer", "VERSION"))],
  run({ argv, reply, server }) {
    const hasVersion = argv.count > 2 && argv.isWord(1, "VERSION");
    const numbers: number[] = [];
    for (let index = hasVersion ? 2 : 1; index < argv.count; index++) {
      numbers.push(parseSmallInteger(argv.buffer, argv.starts[index], argv.ends[index]));
    }
    const isWrong = numbers.some((number) => Number.isNaN(number));
    if (isWrong && hasVersion) return reply.error(NOT_AN_INTEGER);
    // All versions draw the same.
    const [columns, rows, distance] = isWrong ? [] : numbers.slice(hasVersion ? 1 : 0);
    const { columns: wide, rows: high, distance: apart } = FILINGS_DEFAULTS;
    const picture = drawFilings({
      columns: columns ?? wide,
      rows: rows ?? high,
      distance: distance ?? apart,
    });
    const signature = `Iron filings around a magnet. Ferrite ${server.ferriteVersion}, Redis ver. ${REDIS_VERSION}`;
    return reply.verbatim("txt", `${picture}\n${signature}\n`);
  },
});
