/** Helpers for a simulated node's process: error classification, an observed state machine and incarnation numbers. */
import { StateMachine } from "@ferrite/node/simulation";
import type { Entry } from "@ferrite/raft";
import { reserveSpareSpace, StorageError, writeFileDurably } from "@ferrite/storage";
import type { VirtualDisk } from "./virtual-disk.ts";

/** Whether the error comes from an injected disk fault, as opposed to a bug. */
export function isDiskFault(error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === "EIO" || code === "ENOSPC") return true;
  }
  return false;
}

/** Whether the error reports corruption of durable data. */
export function isDamage(error: unknown): boolean {
  return error instanceof StorageError && error.code === "damaged";
}

/** Reports applied entries to the invariants. */
export class ObservedMachine extends StateMachine {
  onApply: (entry: Entry) => void = () => {};

  override apply(...applied: Parameters<StateMachine["apply"]>): void {
    super.apply(...applied);
    if (!this.isWithinEntry) this.onApply(applied[0]);
  }
}

/** Durably increments the disk's start counter and returns the new incarnation. Throws disk errors. */
export function nextIncarnation(disk: VirtualDisk, directory: string): number {
  const path = `${directory}/incarnation`;
  let last = 0;
  if (disk.exists(path)) {
    const bytes = Buffer.alloc(32);
    const handle = disk.open(path, "read");
    last = Number(bytes.toString("utf8", 0, handle.read(bytes, 0)));
    handle.close();
  }
  writeFileDurably(disk, path, Buffer.from(String(last + 1)));
  reserveSpareSpace(disk, directory);
  return (last + 1) * 65_536;
}
