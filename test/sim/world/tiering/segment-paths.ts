/** Where a simulated node keeps its segment files, which hold the values that tiering has moved to disk. */
import type { ColdSegment } from "@ferrite/storage";

export const COLD_DIRECTORY = "data/cold";

/** This repeats the stored format on purpose, so that the checks find the files without the code that they check. */
export function segmentPath({ id, sizeBytes, checksum }: ColdSegment): string {
  const name = [String(id).padStart(10, "0"), sizeBytes, checksum.toString(16).padStart(8, "0")];
  return `${COLD_DIRECTORY}/values-${name.join("-")}`;
}
