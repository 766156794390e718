/**
 * Blocking pops on a bare node. A BLPOP goes through the log like an LPUSH, because that orders the clients of all
 * nodes. It gets its reply when both are durable.
 */
import type { ByteStream } from "../../../packages/node/src/server/redis/sockets/byte-stream.ts";

const ELEMENT = Buffer.from("*2\r\n$3\r\nkey\r\n$7\r\nelement\r\n");

const ignore = (): void => undefined;

/** Holds at most one blocked client or one element per key. */
export class BlockedPops {
  readonly #waiting = new Map<string, ByteStream>();
  readonly #given = new Set<string>();

  take(key: string, client: ByteStream): void {
    if (this.#given.delete(key)) client.write(ELEMENT, ignore);
    else this.#waiting.set(key, client);
  }

  give(key: string): void {
    const client = this.#waiting.get(key);
    this.#waiting.delete(key);
    if (client === undefined) this.#given.add(key);
    else client.write(ELEMENT, ignore);
  }
}
