/** What the search commands are asked: around which place, how far, how many, in which order, with what. */
import type { Argv } from "../../resp/argv.ts";
import type { Position } from "./cells.ts";
import { circle, type SearchShape } from "./search-shape.ts";

/** Where a command has its centre, and whether it stores. */
export type SearchKind = "search" | "searchstore" | "radius" | "radiusbymember";

export interface SearchForm {
  readonly kind: SearchKind;
  /** GEORADIUS has an option for it, its _RO form has not. */
  readonly mayStore: boolean;
}

export interface SearchSize {
  /** The radius of a circle, or the width of a box. */
  readonly width: number;
  /** null for a circle. */
  readonly height: number | null;
  /** Meters in the unit of all lengths. */
  readonly unitMeters: number;
}

export interface SearchRequest {
  /** What names the centre. It may be named and not known, when there is no key to look into. */
  centerIs: "nothing" | "member" | "place";
  center: Position | null;
  size: SearchSize | null;
  withDistance: boolean;
  withHash: boolean;
  withPosition: boolean;
  order: "none" | "nearest" | "farthest";
  /** 0 = all. */
  count: number;
  /** The first that are found are enough, not the nearest. */
  takesAny: boolean;
  /** The argument that names the key to store in, 0 = none. */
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

/** What is wrong with a request as a whole, or null. */
export function refuseRequest(
  request: SearchRequest,
  kind: SearchKind,
  commandName: string,
): string | null {
  const { withDistance, withHash, withPosition } = request;
  if (request.target !== 0 && (withDistance || withHash || withPosition)) {
    const storing = kind === "searchstore" ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS";
    return `ERR ${storing} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`;
  }
  const isSearch = kind === "search" || kind === "searchstore";
  if (isSearch && request.centerIs === "nothing") {
    return `ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${commandName}`;
  }
  if (isSearch && request.size === null) {
    return `ERR exactly one of BYRADIUS and BYBOX can be specified for ${commandName}`;
  }
  const isUnlimited = request.takesAny && request.count === 0;
  return isUnlimited ? "ERR the ANY argument requires COUNT argument" : null;
}

export function shapeOf(center: Position, { width, height, unitMeters }: SearchSize): SearchShape {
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

/** Whether an option with `more` arguments stands there. */
export function isOption(argv: Argv, index: number, word: string, more: number): boolean {
  return argv.isWord(index, word) && index + more < argv.count;
}
