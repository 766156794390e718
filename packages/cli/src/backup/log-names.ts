/** Names of the parts of an archived log. They contain the cluster ID and the index range, and sort by index. */
import type { StoredFile } from "./backup-store.ts";

const NAME = /^ferrite-([0-9a-f]{8})-log-(\d{16})-(\d{16})\.part$/;
const DIGITS = 16;

export interface NamedPart extends StoredFile {
  readonly first: number;
  readonly last: number;
}

export function partName(clusterId: string, first: number, last: number): string {
  const [from, to] = [first, last].map((index) => String(index).padStart(DIGITS, "0"));
  return `ferrite-${clusterId.slice(0, 8)}-log-${from}-${to}.part`;
}

/** The parts of one cluster, oldest first. `cluster` is the first eight characters of its ID. */
export function namedParts(files: readonly StoredFile[], cluster: string): readonly NamedPart[] {
  return files
    .flatMap((file) => {
      const match = NAME.exec(file.name);
      return match?.[1] === cluster
        ? [{ ...file, first: Number(match[2]), last: Number(match[3]) }]
        : [];
    })
    .toSorted((left, right) => left.first - right.first || left.last - right.last);
}
