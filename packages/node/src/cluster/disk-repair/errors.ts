import { CodedError } from "../../platform/os/coded-error.ts";

/** The reasons why a node cannot continue with the contents of its disk. */
export type RepairErrorCode =
  /** The node's vote is unknown, so it must not continue under its ID. */
  | "PAST_UNKNOWN"
  /** The node runs on an older copy of its disk, and takes a new ID at its next start. */
  | "OLDER_COPY"
  /** The same, but `repair-damaged-disk` is off. */
  | "OLDER_COPY_KEPT";

export class RepairError extends CodedError<RepairErrorCode> {
  override readonly name: string = "RepairError";
}
