/** Haversine distances on a sphere. The operations are in the same order as in Redis, so that the digits match. */
import type { Position } from "./cells.ts";
import { asin, cos, sin } from "./exact-trigonometry.ts";

/** The number of decimal places in replies. */
export const DISTANCE_DIGITS = 4;
export const EARTH_RADIUS_METERS = 6372797.560856;
const RADIANS_PER_DEGREE = Math.PI / 180;

export function toRadians(degrees: number): number {
  return degrees * RADIANS_PER_DEGREE;
}

export function toDegrees(radians: number): number {
  return radians / RADIANS_PER_DEGREE;
}

export function distanceMeters(from: Position, to: Position): number {
  const fromLatitude = toRadians(from.latitude);
  const toLatitude = toRadians(to.latitude);
  const east = sin((toRadians(to.longitude) - toRadians(from.longitude)) / 2);
  const north = sin((toLatitude - fromLatitude) / 2);
  const haversine = north * north + cos(fromLatitude) * cos(toLatitude) * east * east;
  return 2 * EARTH_RADIUS_METERS * asin(Math.sqrt(haversine));
}

/** A lower bound without trigonometry, for ruling out distant members. It is close to the distance unless that is thousands of kilometres. */
export function distanceMetersMin(from: Position, to: Position): number {
  const east = sineMin(toRadians(Math.abs(to.longitude - from.longitude)) / 2);
  const north = sineMin(toRadians(Math.abs(to.latitude - from.latitude)) / 2);
  const cosines = cosineMin(toRadians(from.latitude)) * cosineMin(toRadians(to.latitude));
  return 2 * EARTH_RADIUS_METERS * Math.sqrt(north * north + cosines * east * east);
}

/** A Taylor series that ends with a negative term is a lower bound. `angle` must be between 0 and pi. */
function sineMin(angle: number): number {
  return Math.max(angle - (angle * angle * angle) / 6, 0);
}

/** Like `sineMin`, for a latitude. */
function cosineMin(angle: number): number {
  const square = angle * angle;
  return Math.max(1 - square * (1 / 2 - square * (1 / 24 - square / 720)), 0);
}
