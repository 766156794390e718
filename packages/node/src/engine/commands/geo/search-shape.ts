/** The circle or box of a geo search. */
import type { Position } from "./cells.ts";
import {
  distanceMeters,
  EARTH_RADIUS_METERS,
  roughDistanceMeters,
  toDegrees,
  toRadians,
} from "./distance.ts";

export interface SearchShape {
  readonly center: Position;
  /** The radius of a circle, or half the width of a box. */
  readonly widthMeters: number;
  readonly heightMeters: number;
  /** The distance from the centre to the farthest point of the shape. */
  readonly reachMeters: number;
  readonly isBox: boolean;
}

/** The relative and absolute error bounds of `roughDistanceMeters`. */
const ROUGH_PART = 1e-6;
const ROUGH_METERS = 0.1;

export function circle(center: Position, radiusMeters: number): SearchShape {
  return {
    center,
    widthMeters: radiusMeters,
    heightMeters: radiusMeters,
    reachMeters: radiusMeters,
    isBox: false,
  };
}

/** Returns the distance from the centre, or NaN for a position outside the shape. */
export function distanceWithin(shape: SearchShape, position: Position): number {
  const { center, isBox, widthMeters, heightMeters } = shape;
  if (isBox) {
    const beside = { longitude: center.longitude, latitude: position.latitude };
    const above = { longitude: position.longitude, latitude: center.latitude };
    const isInside =
      distanceMeters(position, above) <= heightMeters &&
      distanceMeters(position, beside) <= widthMeters;
    return isInside ? distanceMeters(center, position) : NaN;
  }
  const rough = roughDistanceMeters(center, position);
  if (rough > widthMeters * (1 + ROUGH_PART) + ROUGH_METERS) return NaN;
  const distance = distanceMeters(center, position);
  return distance > widthMeters ? NaN : distance;
}

/** Returns the bounding box in degrees. Its width is measured at the edge nearer to the pole, where it is greatest. */
export function extentOf({ center, widthMeters, heightMeters }: SearchShape): {
  readonly west: number;
  readonly east: number;
  readonly south: number;
  readonly north: number;
} {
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
