/** Files are named `audit-<sequence of the first record>.jsonl`, so that a record's file can be found without opening any. */
export interface AuditFile {
  readonly name: string;
  readonly firstSequence: number;
}

const NAME = /^audit-(\d{16})\.jsonl$/;

export function fileName(firstSequence: number): string {
  return `audit-${String(firstSequence).padStart(16, "0")}.jsonl`;
}

/** Selects the audit files among `names`, oldest first. */
export function auditFiles(names: readonly string[]): AuditFile[] {
  return names
    .flatMap((name) => {
      const digits = NAME.exec(name)?.[1];
      return digits === undefined ? [] : [{ name, firstSequence: Number(digits) }];
    })
    .toSorted((left, right) => left.firstSequence - right.firstSequence);
}
