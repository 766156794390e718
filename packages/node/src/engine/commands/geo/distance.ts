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

/** A much cheaper distance, accurate to a few centimetres, for ruling out distant members. */
export function roughDistanceMeters(from: Position, to: Position): number {
  const fromLatitude = toRadians(from.latitude);
  const toLatitude = toRadians(to.latitude);
  const east = Math.sin(toRadians(to.longitude - from.longitude) / 2);
  const north = Math.sin((toLatitude - fromLatitude) / 2);
  const haversine = north * north + Math.cos(fromLatitude) * Math.cos(toLatitude) * east * east;
  return 2 * EARTH_RADIUS_METERS * Math.asin(Math.min(Math.sqrt(haversine), 1));
}
