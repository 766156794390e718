/**
 * LOLWUT: iron filings around a bar magnet. Each lies along the field of the two poles, and only those are drawn that lie near one
 * of a number of field lines.
 */

export const FILINGS_DEFAULTS = { columns: 72, rows: 25, distance: 24 } as const;

const COLUMNS_MAX = 200;
const ROWS_MAX = 100;
/** A character is about twice as high as it is wide. */
const ASPECT = 2;
const LINES = 14;
/** Of the way from one line to the next. */
const LINE_WIDTH = 0.36;
/** By direction, from flat to flat again. */
const FILINGS = "-/|\\";

export function drawFilings(size: {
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
  // Along a field line the difference of the angles at which the poles are seen stays the same.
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
