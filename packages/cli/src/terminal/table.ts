/** Renders text tables with a heading line. Each column is as wide as its widest cell. */
import type { Style } from "../world.ts";

export interface Column<Row> {
  readonly title: string;
  readonly align?: "left" | "right";
  readonly cell: (row: Row) => string;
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
  const cells = rows.map((row) => columns.map((column) => printable(column.cell(row))));
  const widths = columns.map((column, at) =>
    Math.max(column.title.length, ...cells.map((line) => line[at]?.length ?? 0)),
  );
  const line = (texts: readonly string[], paint: (text: string, at: number) => string): string =>
    texts
      .map((text, at) => {
        const width = widths[at] ?? 0;
        const isLast = at === columns.length - 1;
        const padded =
          columns[at]?.align === "right"
            ? text.padStart(width)
            : isLast
              ? text
              : text.padEnd(width);
        return paint(padded, at);
      })
      .join(" ".repeat(GAP))
      .trimEnd();
  const head = line(
    columns.map((column) => column.title),
    (text) => style.dim(text),
  );
  const body = rows.map((row, index) =>
    line(cells[index] ?? [], (text, at) => columns[at]?.paint?.(text, row) ?? text),
  );
  return [head, ...body];
}

function fitting<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  columnsMax: number,
): readonly Column<Row>[] {
  const widths = columns.map(({ title, cell }) =>
    Math.max(title.length, ...rows.map((row) => cell(row).length)),
  );
  const width = widths.reduce((sum, each) => sum + each + GAP, -GAP);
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
