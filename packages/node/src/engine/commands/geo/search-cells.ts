/**
 * Selects the cells to search: the centre's cell and its neighbours, at a size that covers the shape. Their order
 * matches Redis, because it determines the order of unsorted results.
 */
import { boundsOf, cellAt, FINEST_STEP, type Cell } from "./cells.ts";
import { extentOf, type SearchShape } from "./search-shape.ts";

/** Half the width of the Mercator map. */
const MAP_METERS = 20037726.37;
/** The neighbours' column and row offsets in search order: north, south, east, west, then the corners. */
const AROUND: readonly (readonly [east: number, north: number])[] = [
  [0, 1],
  [0, -1],
  [1, 0],
  [-1, 0],
  [1, 1],
  [-1, 1],
  [1, -1],
  [-1, -1],
];

export function searchCells(shape: SearchShape): readonly Cell[] {
  const extent = extentOf(shape);
  let step = stepFor(shape.reachMeters, shape.center.latitude);
  let center = cellAt(shape.center, step);
  if (step > 1 && !isCovered(center, extent)) {
    step -= 1;
    center = cellAt(shape.center, step);
  }
  const bounds = boundsOf(center);
  // Skip the neighbours beyond any side of the centre cell that the shape does not cross.
  const isNeeded = ([east, north]: readonly [number, number]): boolean =>
    step < 2 ||
    !(
      (north < 0 && bounds.south < extent.south) ||
      (north > 0 && bounds.north > extent.north) ||
      (east < 0 && bounds.west < extent.west) ||
      (east > 0 && bounds.east > extent.east)
    );
  const cells = [center];
  for (const direction of AROUND.filter(isNeeded)) {
    const cell = beside(center, direction);
    const before = cells.at(-1)!;
    // On a coarse grid, neighbours can wrap around to the same cell.
    const isSame = cell.column === before.column && cell.row === before.row;
    if (cells.length === 1 || !isSame) cells.push(cell);
  }
  return cells;
}

/** Returns a grid step at which three adjacent cells are usually wider than the shape. */
function stepFor(reachMeters: number, latitude: number): number {
  if (reachMeters === 0) return FINEST_STEP;
  let step = -1;
  for (let reach = reachMeters; reach < MAP_METERS; reach *= 2) step += 1;
  // Towards the poles cells become narrow.
  if (Math.abs(latitude) > 66) step -= 1;
  if (Math.abs(latitude) > 80) step -= 1;
  return Math.min(Math.max(step, 1), FINEST_STEP);
}

function isCovered(center: Cell, extent: ReturnType<typeof extentOf>): boolean {
  return (
    boundsOf(beside(center, [0, 1])).north >= extent.north &&
    boundsOf(beside(center, [0, -1])).south <= extent.south &&
    boundsOf(beside(center, [1, 0])).east >= extent.east &&
    boundsOf(beside(center, [-1, 0])).west <= extent.west
  );
}

/** Columns and rows wrap around. */
function beside(cell: Cell, [east, north]: readonly [number, number]): Cell {
  const last = (1 << cell.step) - 1;
  return {
    column: east === 0 ? cell.column : (cell.column + east) & last,
    row: north === 0 ? cell.row : (cell.row + north) & last,
    step: cell.step,
  };
}
