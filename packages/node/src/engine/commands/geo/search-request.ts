/** The parsed request of the geo search commands. */
import type { Argv } from "../../resp/argv.ts";
import type { Position } from "./cells.ts";
import { circle, type SearchShape } from "./search-shape.ts";

/** The command variant, which determines the positional arguments. */
export type SearchKind = "search" | "searchstore" | "radius" | "radiusbymember";

export interface SearchForm {
  readonly kind: SearchKind;
  /** False for GEOSEARCH and the _RO commands. */
  readonly mayStore: boolean;
}

export interface SearchSize {
  /** The radius of a circle, or the width of a box. */
  readonly width: number;
  /** null for a circle. */
  readonly height: number | null;
  /** Meters per unit of `width` and `height`. */
  readonly unitMeters: number;
  /** Replaces the width and height. */
  readonly polygon?: SearchShape;
}

export interface SearchRequest {
  /** How the centre was given. `center` may still be null if the key does not exist. */
  centerIs: "nothing" | "member" | "place" | "polygon";
  center: Position | null;
  size: SearchSize | null;
  withDistance: boolean;
  withHash: boolean;
  withPosition: boolean;
  order: "none" | "nearest" | "farthest";
  /** 0 means no limit. */
  count: number;
  /** ANY: return the first matches instead of the nearest. */
  takesAny: boolean;
  /** The index of the destination key's argument, or 0. */
  target: number;
  storesDistance: boolean;
}

export function emptyRequest(): SearchRequest {
  return {
    centerIs: "nothing",
    center: null,
    size: null,
    withDistance: false,
    withHash: false,
    withPosition: false,
    order: "none",
    count: 0,
    takesAny: false,
    target: 0,
    storesDistance: false,
  };
}

/** Returns the error for an invalid combination of options, or null. */
export function refuseRequest(
  request: SearchRequest,
  kind: SearchKind,
  commandName: () => string,
): string | null {
  const { withDistance, withHash, withPosition } = request;
  if (request.target !== 0 && (withDistance || withHash || withPosition)) {
    const storing = kind === "searchstore" ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS";
    return `ERR ${storing} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`;
  }
  const isSearch = kind === "search" || kind === "searchstore";
  if (isSearch && request.centerIs === "nothing") {
    return `ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${commandName()}`;
  }
  if (isSearch && request.size === null) {
    return `ERR exactly one of BYRADIUS and BYBOX can be specified for ${commandName()}`;
  }
  const isUnlimited = request.takesAny && request.count === 0;
  return isUnlimited ? "ERR the ANY argument requires COUNT argument" : null;
}

export function shapeOf(center: Position, size: SearchSize): SearchShape {
  const { width, height, unitMeters, polygon } = size;
  if (polygon !== undefined) return polygon;
  if (height === null) return circle(center, width * unitMeters);
  const reach = Math.sqrt((width / 2) * (width / 2) + (height / 2) * (height / 2));
  return {
    center,
    isBox: true,
    widthMeters: (width / 2) * unitMeters,
    heightMeters: (height / 2) * unitMeters,
    reachMeters: reach * unitMeters,
  };
}

/** Whether argument `index` is `word`, followed by at least `more` arguments. */
export function isOption(argv: Argv, index: number, word: string, more: number): boolean {
  return argv.isWord(index, word) && index + more < argv.count;
}
