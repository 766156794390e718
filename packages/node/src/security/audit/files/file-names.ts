/** Files are named `audit-<sequence of the first record>.jsonl`, so that a record's file can be found without opening any. */
export interface TrailFile {
  readonly name: string;
  readonly firstSequence: number;
}

const NAME = /^audit-(\d{16})\.jsonl$/;

export function fileName(firstSequence: number): string {
  return `audit-${String(firstSequence).padStart(16, "0")}.jsonl`;
}

/** Selects the audit files among `names`, oldest first. */
export function trailFiles(names: readonly string[]): TrailFile[] {
  return names
    .flatMap((name) => {
      const digits = NAME.exec(name)?.[1];
      return digits === undefined ? [] : [{ name, firstSequence: Number(digits) }];
    })
    .toSorted((left, right) => left.firstSequence - right.firstSequence);
}
