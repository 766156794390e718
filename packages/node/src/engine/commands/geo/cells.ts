/**
 * The geohash grid. The map is halved `step` times in each direction, and a cell's number interleaves the bits of its
 * column and row. A member's score is the 52-bit number of its cell in the finest grid, so the members of any coarser
 * cell form a contiguous score range.
 */
export interface Position {
  readonly longitude: number;
  readonly latitude: number;
}

export interface Cell {
  readonly column: number;
  readonly row: number;
  readonly step: number;
}

export interface CellBounds {
  readonly west: number;
  readonly east: number;
  readonly south: number;
  readonly north: number;
}

export const LONGITUDE_MAX = 180;
/** The latitude at which the Mercator map is square. */
export const LATITUDE_MAX = 85.05112878;
export const FINEST_STEP = 26;

const TWO_32 = 2 ** 32;
const TWO_64 = 2n ** 64n;
/** The number of bits of a column or row that are interleaved at a time. */
const HALF_BITS = 13;
const HALF_MASK = (1 << HALF_BITS) - 1;
const HALF_SPREAD = 2 ** (2 * HALF_BITS);

export function cellAt(
  { longitude, latitude }: Position,
  step: number,
  latitudeMax: number = LATITUDE_MAX,
): Cell {
  const column = (longitude + LONGITUDE_MAX) / (LONGITUDE_MAX + LONGITUDE_MAX);
  const row = (latitude + latitudeMax) / (latitudeMax + latitudeMax);
  const cells = 1 << step;
  return { column: Math.floor(column * cells), row: Math.floor(row * cells), step };
}

/** As in Redis, positions on the upper edge of the map get a column or row one past the last. */
export function numberOf({ column, row }: Cell): number {
  return spread(column) * 2 + spread(row);
}

export function scoreAt(position: Position): number {
  return numberOf(cellAt(position, FINEST_STEP));
}

/** Returns the lowest score in the cell. With `further` 1, returns the exclusive end of its score range. */
export function firstScoreIn(cell: Cell, further = 0): number {
  const side = 1 << (FINEST_STEP - cell.step);
  return (numberOf(cell) + further) * side * side;
}

export function boundsOf({ column, row, step }: Cell): CellBounds {
  const cells = 1 << step;
  const width = LONGITUDE_MAX + LONGITUDE_MAX;
  const height = LATITUDE_MAX + LATITUDE_MAX;
  return {
    west: -LONGITUDE_MAX + (column / cells) * width,
    east: -LONGITUDE_MAX + ((column + 1) / cells) * width,
    south: -LATITUDE_MAX + (row / cells) * height,
    north: -LATITUDE_MAX + ((row + 1) / cells) * height,
  };
}

/** Returns the centre of the cell that a score denotes. */
export function positionOf(score: number): Position {
  const { west, east, south, north } = boundsOf(cellOf(score));
  return {
    longitude: clamp((west + east) / 2, LONGITUDE_MAX),
    latitude: clamp((south + north) / 2, LATITUDE_MAX),
  };
}

function cellOf(score: number): Cell {
  return score >= 0 && score < 2 ** 53
    ? cellOfWords(Math.floor(score / TWO_32), score >>> 0)
    : cellOfWords(...wordsOf(score));
}

function cellOfWords(high: number, low: number): Cell {
  return {
    column: gather(high >>> 1) * 2 ** 16 + gather(low >>> 1),
    row: gather(high) * 2 ** 16 + gather(low),
    step: FINEST_STEP,
  };
}

/** For scores that are no valid geohash, mimics the CPU's conversion of a double to 64 bits. */
function wordsOf(score: number): readonly [high: number, low: number] {
  const isBeyond = !Number.isFinite(score) || score >= 2 ** 64 || score < -(2 ** 63);
  if (isBeyond) return [score > 0 ? 0 : 2 ** 31, 0];
  const bits = (BigInt(Math.trunc(score)) + TWO_64) % TWO_64;
  return [Number(bits >> 32n), Number(bits & 0xffffffffn)];
}

function clamp(value: number, most: number): number {
  return Math.min(Math.max(value, -most), most);
}

/** Inserts a zero bit above each bit. */
function spread(value: number): number {
  const high = value >>> HALF_BITS;
  return spreadHalf(high) * HALF_SPREAD + spreadHalf(value & HALF_MASK);
}

/** `spread` for up to 14 bits. */
function spreadHalf(value: number): number {
  let bits = (value | (value << 8)) & 0x00ff00ff;
  bits = (bits | (bits << 4)) & 0x0f0f0f0f;
  bits = (bits | (bits << 2)) & 0x33333333;
  return (bits | (bits << 1)) & 0x55555555;
}

/** Extracts the even bits of a 32-bit word. */
function gather(value: number): number {
  let bits = value & 0x55555555;
  bits = (bits | (bits >>> 1)) & 0x33333333;
  bits = (bits | (bits >>> 2)) & 0x0f0f0f0f;
  bits = (bits | (bits >>> 4)) & 0x00ff00ff;
  return (bits | (bits >>> 8)) & 0x0000ffff;
}
