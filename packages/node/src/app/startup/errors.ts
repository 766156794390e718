/** Why a node does not start, or did not end in order. The message says what to do; a start that fails has changed nothing on disk. */
export type StartErrorCode =
  /** A file in the data directory is not what this version writes. */
  | "DAMAGED_FILE"
  /** A part of the data directory is gone while the others are there. */
  | "MISSING_FILE"
  /** The data directory belongs to a node of another name. */
  | "WRONG_NAME"
  /** The cluster has removed this disk, or replaced it: it can not come back. */
  | "REMOVED"
  /** The configuration does not fit what the data directory was made with. */
  | "WRONG_CLUSTER"
  /** An address or a port that the node is to listen on can not be had. */
  | "CANNOT_LISTEN"
  /** This process may not have as many open files as a node needs. */
  | "TOO_FEW_OPEN_FILES"
  /** A setting names a command that there is none of, or that can not be changed so. */
  | "WRONG_COMMAND";

export class StartError extends Error {
  readonly code: StartErrorCode;

  constructor(code: StartErrorCode, message: string) {
    super(message);
    this.name = "StartError";
    this.code = code;
  }
}

/** What keeps a node from listening somewhere. */
export interface ListenObstacle {
  /** The setting that could be changed, like "http-port". */
  readonly setting: string;
  /** Setting, port and who is in the way. */
  readonly text: string;
  /** A port that is free and could be set instead; null when another port is no remedy. */
  readonly freePort: number | null;
}

export class ListenError extends StartError {
  readonly obstacles: readonly ListenObstacle[];

  constructor(obstacles: readonly ListenObstacle[]) {
    const free = obstacles.flatMap(({ setting, freePort }) =>
      freePort === null ? [] : [`${setting} ${freePort}`],
    );
    const remedy = free.length === 0 ? "" : `. Free: ${free.join(", ")}`;
    super("CANNOT_LISTEN", `${obstacles.map(({ text }) => text).join("; ")}${remedy}`);
    this.name = "ListenError";
    this.obstacles = obstacles;
  }
}

/** The node has ended, and not all of it was closed: a disk that hangs, or something that waits for it. */
export class UnclosedError extends Error {
  readonly code = "UNCLOSED";

  constructor(parts: readonly string[]) {
    super(`these components did not close in time: ${parts.join(", ")}`);
    this.name = "UnclosedError";
  }
}
