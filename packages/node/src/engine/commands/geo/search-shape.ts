/** The circle, box or polygon of a geo search. */
import type { Position } from "./cells.ts";
import {
  distanceMeters,
  distanceMetersMin,
  EARTH_RADIUS_METERS,
  toDegrees,
  toRadians,
} from "./distance.ts";
import { asin, cos, sin } from "./exact-trigonometry.ts";

export interface SearchShape {
  readonly center: Position;
  /** The radius of a circle, or half the width of a box. */
  readonly widthMeters: number;
  readonly heightMeters: number;
  /** The distance from the centre to the farthest point of the shape. */
  readonly reachMeters: number;
  readonly isBox: boolean;
  /** Set for a polygon, which has no width or height. */
  readonly vertices?: readonly Position[];
}

interface Extent {
  readonly west: number;
  readonly east: number;
  readonly south: number;
  readonly north: number;
}

/** Exceeds the rounding errors of `distanceMeters` and `distanceMetersMin`. */
const ERROR_METERS_MAX = 0.1;

export function circle(center: Position, radiusMeters: number): SearchShape {
  return {
    center,
    widthMeters: radiusMeters,
    heightMeters: radiusMeters,
    reachMeters: radiusMeters,
    isBox: false,
  };
}

/** As in Valkey, the centre is the mean of the vertices on the sphere, and the edges are straight in degrees. */
export function polygon(vertices: readonly Position[]): SearchShape {
  let [x, y, z] = [0, 0, 0];
  for (const { longitude, latitude } of vertices) {
    x += cos(toRadians(latitude)) * cos(toRadians(longitude));
    y += cos(toRadians(latitude)) * sin(toRadians(longitude));
    z += sin(toRadians(latitude));
  }
  const center = { longitude: angleOf(y, x), latitude: angleOf(z, Math.sqrt(x * x + y * y)) };
  const { west, east, south, north } = boundingBox(vertices);
  const corners = [west, east].flatMap((longitude) =>
    [south, north].map((latitude) => distanceMeters(center, { longitude, latitude })),
  );
  return { ...circle(center, Math.max(...corners)), vertices };
}

/** `atan2` in degrees, from the functions that give the same result on every machine. */
function angleOf(y: number, x: number): number {
  const length = Math.sqrt(x * x + y * y);
  if (length === 0) return 0;
  const half =
    Math.abs(y) <= Math.abs(x)
      ? 90 - Math.sign(x) * (90 - toDegrees(asin(Math.abs(y) / length)))
      : 90 - toDegrees(asin(x / length));
  return y < 0 ? -half : half;
}

function boundingBox(vertices: readonly Position[]): Extent {
  let [west, east, south, north] = [Infinity, -Infinity, Infinity, -Infinity];
  for (const { longitude, latitude } of vertices) {
    [west, east] = [Math.min(west, longitude), Math.max(east, longitude)];
    [south, north] = [Math.min(south, latitude), Math.max(north, latitude)];
  }
  return { west, east, south, north };
}

/** A position is inside if a ray from it crosses an odd number of edges. */
function isInPolygon(vertices: readonly Position[], { longitude, latitude }: Position): boolean {
  let isInside = false;
  let last = vertices.at(-1)!;
  for (const next of vertices) {
    if (next.latitude > latitude !== last.latitude > latitude) {
      const offset = (last.longitude - next.longitude) * (latitude - next.latitude);
      if (longitude < offset / (last.latitude - next.latitude) + next.longitude)
        isInside = !isInside;
    }
    last = next;
  }
  return isInside;
}

/** Returns the distance from the centre, or NaN for a position outside the shape. */
export function distanceWithin(shape: SearchShape, position: Position): number {
  const { center, isBox, widthMeters, heightMeters, vertices } = shape;
  if (vertices !== undefined)
    return isInPolygon(vertices, position) ? distanceMeters(center, position) : NaN;
  if (isBox) {
    const beside = { longitude: center.longitude, latitude: position.latitude };
    const above = { longitude: position.longitude, latitude: center.latitude };
    const isInside =
      !Number.isNaN(distanceUpTo(position, above, heightMeters)) &&
      !Number.isNaN(distanceUpTo(position, beside, widthMeters));
    return isInside ? distanceMeters(center, position) : NaN;
  }
  return distanceUpTo(center, position, widthMeters);
}

/** Returns NaN for a greater distance. */
function distanceUpTo(from: Position, to: Position, metersMax: number): number {
  if (distanceMetersMin(from, to) > metersMax + ERROR_METERS_MAX) return NaN;
  const distance = distanceMeters(from, to);
  return distance > metersMax ? NaN : distance;
}

/** Returns the bounding box in degrees. Its width is measured at the edge nearer to the pole, where it is greatest. */
export function extentOf({ center, widthMeters, heightMeters, vertices }: SearchShape): Extent {
  if (vertices !== undefined) return boundingBox(vertices);
  const { longitude, latitude } = center;
  const height = toDegrees(heightMeters / EARTH_RADIUS_METERS);
  const measured = latitude < 0 ? latitude - height : latitude + height;
  const width = toDegrees(widthMeters / EARTH_RADIUS_METERS / Math.cos(toRadians(measured)));
  return {
    west: longitude - width,
    east: longitude + width,
    south: latitude - height,
    north: latitude + height,
  };
}
