/** Errors of startup and shutdown. Each message says what to do. A failed start has changed nothing on disk. */
export type StartErrorCode =
  /** A file in the data directory is corrupt or has an unknown format. */
  | "DAMAGED_FILE"
  /** A part of the data directory is missing while others exist. */
  | "MISSING_FILE"
  /** The data directory belongs to a node of another name. */
  | "WRONG_NAME"
  /** The cluster has removed or replaced this node, so it cannot rejoin with this data directory. */
  | "REMOVED"
  /** The standby node has stopped for its promotion, which its next start carries out. */
  | "PROMOTED"
  /** A standby has been promoted in place of this node's cluster. */
  | "SUPERSEDED"
  /** The configuration does not match the cluster in the data directory. */
  | "WRONG_CLUSTER"
  /** A listen address or port is unavailable. */
  | "CANNOT_LISTEN"
  /** The open file limit is too low. */
  | "TOO_FEW_OPEN_FILES"
  /** `rename-command` names an unknown command or an invalid new name. */
  | "WRONG_COMMAND";

export class StartError extends Error {
  readonly code: StartErrorCode;

  constructor(code: StartErrorCode, message: string) {
    super(message);
    this.name = "StartError";
    this.code = code;
  }
}

/** One reason why the node cannot listen. */
export interface ListenObstacle {
  /** The setting that could be changed, like "http-port". */
  readonly setting: string;
  /** Names the setting, the port and the cause. */
  readonly text: string;
  /** A free port to suggest, or null if another port would not help. */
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

/** Some components did not close in time during shutdown, typically because of a stalled disk. */
export class UnclosedError extends Error {
  readonly code = "UNCLOSED";

  constructor(parts: readonly string[]) {
    super(`these components did not close in time: ${parts.join(", ")}`);
    this.name = "UnclosedError";
  }
}
