/** Runs the commands of the data views as the session's user. Keys and values are byte strings. */
import { valueText } from "./bytes-text.ts";
import { NodeError, request } from "./node-api.ts";

export type Command = string[];
export type Target = { database?: number; shard?: number | undefined; node?: string; key?: string };
/** `cut` counts the bytes or elements that the node has omitted. */
export type Reply =
  | string
  | null
  | Reply[]
  | { error: string }
  | { start: string | Reply[]; cut: number };
export type Options = {
  string_bytes?: number;
  skip_denied?: boolean;
  dry_run?: Command[];
  watch?: boolean;
};
type Replies = { replies: Reply[]; denials: (string | null)[]; digest?: string; watch_id?: string };
/** Commands and the digest of their replies, with which the node can tell whether the replies have changed. */
export type Seen = { commands: Command[]; string_bytes: number | undefined; digest: string };
export type Conditions = {
  unchanged?: { command: Command; reply: Reply };
  seen?: Seen[];
  watch_id?: string | undefined;
};

/** The most bytes of a value that the node sends. */
export const VALUE_BYTES_MAX = 262_144;
export const WHOLE_VALUE = { string_bytes: VALUE_BYTES_MAX };
/** Leaves no denial in the logs. */
export const QUIETLY = { skip_denied: true };

/** Reads from one target, and remembers what it has read. */
export class Reader {
  readonly seen: Seen[] = [];
  watchId: string | undefined;
  readonly #target: Target;

  constructor(target: Target) {
    this.#target = target;
  }

  async inspect(commands: Command[], options: Options = {}): Promise<Replies> {
    const result = await request<Replies>("inspect", { ...this.#target, commands, ...options });
    const { digest } = result;
    this.watchId ??= result.watch_id;
    if (digest) this.seen.push({ commands, string_bytes: options.string_bytes, digest });
    return result;
  }

  /** These conditions hold while no part of the key has changed. */
  get untouched(): Conditions {
    return { seen: this.seen, watch_id: this.watchId };
  }

  /** Runs one command, and throws its error. */
  async read(command: Command, options?: Options): Promise<Reply> {
    const [reply] = (await this.inspect([command], options)).replies;
    if (errorOf(reply) !== null) throw new NodeError(400, errorOf(reply)!);
    return reply;
  }
}

/** Returns the first reply. */
export async function edit(
  target: Target,
  commands: Command[],
  { seen, ...more }: Conditions,
): Promise<Reply> {
  const body = { ...target, commands, ...more, seen: seen?.length ? seen : undefined };
  return (await request<Replies>("edit", body)).replies[0];
}

function startOf(reply: Reply | undefined) {
  return reply instanceof Object && "start" in reply ? reply.start : reply;
}

/** The part of a string that has arrived; empty for other replies. */
export function textOf(reply: Reply | undefined): string {
  const start = startOf(reply);
  return typeof start === "string" ? start : "";
}

/** The part of a list that has arrived; empty for other replies. */
export function itemsOf(reply: Reply | undefined): Reply[] {
  const start = startOf(reply);
  return Array.isArray(start) ? start : [];
}

export function cutOf(reply: Reply | undefined): number {
  return reply instanceof Object && "cut" in reply ? reply.cut : 0;
}

export function errorOf(reply: Reply | undefined): string | null {
  return reply instanceof Object && "error" in reply ? valueText(reply.error).text : null;
}

/** Null for an error or a missing value. */
export function numberOf(reply: Reply | undefined): number | null {
  return typeof reply === "string" ? Number(reply) : null;
}

/** Pairs up alternating names and values. */
export function pairsOf(reply: Reply | undefined): [Reply, Reply][] {
  const items = itemsOf(reply);
  return Array.from({ length: items.length >> 1 }, (_, at) => [items[2 * at], items[2 * at + 1]]);
}
