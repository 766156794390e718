/** Renders text tables with a heading line. Each column is as wide as its widest cell. */
import type { Style } from "../world.ts";

export interface Column<Row> {
  readonly title: string;
  readonly align?: "left" | "right";
  /** Null is shown as a dash. */
  readonly cell: (row: Row) => string | number | null;
  /** The column is omitted if the terminal is too narrow, starting with the last such column. */
  readonly isExtra?: boolean;
  /** Colors the cell after padding, so that escape sequences do not count as width. */
  readonly paint?: (text: string, row: Row) => string;
}

/** Spaces between two columns. */
const GAP = 2;

/** Returns the lines without newlines or trailing spaces. */
export function renderTable<Row>(
  wanted: readonly Column<Row>[],
  rows: readonly Row[],
  style: Style,
): string[] {
  const columns = fitting(wanted, rows, style.columns);
  const widths = widthsOf(columns, rows);
  const line = (cell: (column: Column<Row>, pad: (text: string) => string) => string): string =>
    columns
      .map((column, at) =>
        cell(column, (text) => {
          if (column.align === "right") return text.padStart(widths[at]);
          return at === columns.length - 1 ? text : text.padEnd(widths[at]);
        }),
      )
      .join(" ".repeat(GAP))
      .trimEnd();
  const body = rows.map((row) =>
    line(({ cell, paint = (text) => text }, pad) =>
      paint(pad(printable(String(cell(row) ?? "-"))), row),
    ),
  );
  return [line(({ title }, pad) => style.dim(pad(title))), ...body];
}

function widthsOf<Row>(columns: readonly Column<Row>[], rows: readonly Row[]): number[] {
  return columns.map(({ title, cell }) =>
    Math.max(title.length, ...rows.map((row) => String(cell(row) ?? "-").length)),
  );
}

function fitting<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  columnsMax: number,
): readonly Column<Row>[] {
  const width = widthsOf(columns, rows).reduce((sum, each) => sum + each + GAP, -GAP);
  const extra = columns.findLastIndex(({ isExtra }) => isExtra === true);
  return width <= columnsMax || extra < 0
    ? columns
    : fitting(columns.toSpliced(extra, 1), rows, columnsMax);
}

/** Replaces control characters, so that text from other machines cannot control the terminal. */
export function printable(text: string): string {
  // oxlint-disable-next-line no-control-regex -- control characters are what is looked for
  return text.replaceAll(/[\u0000-\u001f\u007f-\u009f]/g, "?");
}
