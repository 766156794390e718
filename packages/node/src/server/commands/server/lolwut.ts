import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { NOT_AN_INTEGER } from "../../../engine/commands/error-texts.ts";
import { parseSmallInteger } from "../../../engine/commands/arguments/integer.ts";

export const lolwut: EdgeCommand = edge("lolwut", "server", {
  summary: "Displays computer art and the version",
  differs:
    "draws iron filings around a magnet; the arguments set the width, height and distance " +
    "between the poles",
  complexity: "",
  since: "5.0.0",
  flags: ["readonly", "fast"],
  syntax: "[VERSION version:integer]",
  run({ argv, reply, server }) {
    const hasVersion = argv.count > 2 && argv.isWord(1, "VERSION");
    const numbers: number[] = [];
    for (let index = hasVersion ? 2 : 1; index < argv.count; index++) {
      numbers.push(parseSmallInteger(argv.buffer, argv.starts[index], argv.ends[index]));
    }
    const isWrong = numbers.some((number) => Number.isNaN(number));
    if (isWrong && hasVersion) return reply.error(NOT_AN_INTEGER);
    // VERSION does not change the picture.
    const [columns, rows, distance] = isWrong ? [] : numbers.slice(hasVersion ? 1 : 0);
    const { columns: wide, rows: high, distance: apart } = FILINGS_DEFAULTS;
    const picture = drawFilings({
      columns: columns ?? wide,
      rows: rows ?? high,
      distance: distance ?? apart,
    });
    const signature = `Iron filings around a magnet. Ferrite ${server.ferriteVersion}, Redis ver. ${server.redisVersion}`;
    return reply.verbatim("txt", `${picture}\n${signature}\n`);
  },
});

/**
 * The picture shows iron filings around a bar magnet. Each filing points along the field, and only those near a field
 * line are drawn.
 */
const FILINGS_DEFAULTS = { columns: 72, rows: 25, distance: 24 } as const;

const COLUMNS_MAX = 200;
const ROWS_MAX = 100;
/** A character is about twice as high as it is wide. */
const ASPECT = 2;
const LINES = 14;
/** A fraction of the distance between two field lines. */
const LINE_WIDTH = 0.36;
/** One character for each 45 degrees, starting at horizontal. */
const FILINGS = "-/|\\";

function drawFilings(size: {
  readonly columns: number;
  readonly rows: number;
  readonly distance: number;
}): string {
  const columns = within(size.columns, COLUMNS_MAX);
  const rows = within(size.rows, ROWS_MAX);
  const pole = within(size.distance, columns) / 2;
  const lines = Array.from({ length: rows }, (_, row) => {
    const y = ((rows - 1) / 2 - row) * ASPECT;
    const line = Array.from({ length: columns }, (__, column) =>
      characterAt(column - (columns - 1) / 2, y, pole),
    );
    return line.join("").trimEnd();
  });
  return `${lines.join("\n")}\n`;
}

function characterAt(x: number, y: number, pole: number): string {
  const toSouth = x + pole;
  const toNorth = x - pole;
  if (Math.abs(y) < ASPECT / 2 && Math.abs(x) <= pole) {
    if (Math.abs(toSouth) < 1) return "S";
    return Math.abs(toNorth) < 1 ? "N" : "=";
  }
  // The angle that the two poles subtend is constant along a field line.
  const seen = Math.atan2(y, toNorth) - Math.atan2(y, toSouth);
  const place = (Math.abs(seen) / Math.PI) * LINES;
  if (Math.abs(place - Math.round(place)) > LINE_WIDTH) return " ";
  const southSquared = toSouth ** 2 + y ** 2;
  const northSquared = toNorth ** 2 + y ** 2;
  const fieldX = toNorth / northSquared - toSouth / southSquared;
  const fieldY = y / northSquared - y / southSquared;
  const turns = Math.atan2(fieldY, fieldX) / Math.PI;
  return FILINGS[(Math.round(turns * FILINGS.length) + 2 * FILINGS.length) % FILINGS.length];
}

function within(number: number, max: number): number {
  return Math.max(1, Math.min(max, number));
}
