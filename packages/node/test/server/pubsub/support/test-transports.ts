/**
 * In-memory Pub/Sub transports that deliver in order, one event loop iteration later. Links can break and nodes can
 * pause.
 */
import type { PubSubTransport } from "../../../../src/server/pubsub/peer-questions.ts";
import type { MessageWord } from "../../../../src/cluster/replica/transport.ts";

export class TestPubSubTransport implements PubSubTransport {
  readonly id: string;
  incarnation = 1;
  receiver: PubSubTransport["receiver"] = null;
  /** The node's applied index. */
  applied = 0;
  /** Callbacks of pending `catchUp` calls. */
  readonly catchUps: ((isSure: boolean) => void)[] = [];
  /** While set, incoming messages are queued. */
  isPaused = false;
  readonly #others: TestPubSubTransport[];
  readonly #broken = new Set<TestPubSubTransport>();
  #inbox: (() => void)[] = [];

  constructor(id: string, others: TestPubSubTransport[]) {
    this.id = id;
    this.#others = others;
  }

  peers(): readonly string[] {
    return this.#others
      .filter((other) => other !== this && !this.#broken.has(other))
      .map(({ id }) => id);
  }

  others(): readonly string[] {
    return this.#others.filter((other) => other !== this).map(({ id }) => id);
  }

  get nodeId(): string {
    return this.id;
  }

  /** An offset that is added to the clock, so that a test can skip time. */
  skippedMs = 0;
  readonly monotonicMs = (): number => performance.now() + this.skippedMs;
  readonly leads = (): boolean => false;
  readonly subscribers = (): null => null;

  writeSubscribers(): void {
    throw new Error("there is no subscriber table to write to");
  }

  /** Restores a link that `breakWith` has broken. */
  reconnect(other: TestPubSubTransport): void {
    this.#broken.delete(other);
    other.#broken.delete(this);
  }

  send(to: string, word: MessageWord): boolean {
    const receiver = this.#others.find(({ id }) => id === to);
    if (receiver === undefined || this.#broken.has(receiver)) return false;
    // As in a decoded frame, the bytes are a view into a larger buffer.
    const bytes = Buffer.concat([Buffer.alloc(3), word.bytes]).subarray(3);
    setImmediate(() => {
      if (!this.#broken.has(receiver))
        receiver.take(() => this.#hand(receiver, { ...word, bytes }));
    });
    return true;
  }

  flush(): void {
    return undefined;
  }

  soon(run: () => void): void {
    setImmediate(run);
  }

  appliedIndex(): number {
    return this.applied;
  }

  reachedIndex(): number {
    return this.applied;
  }

  catchUp(done: (isSure: boolean) => void): void {
    this.catchUps.push(done);
  }

  /** Advances the applied index and completes pending catch-ups. */
  apply(index: number): void {
    this.applied = index;
    for (const done of this.catchUps.splice(0)) done(true);
  }

  take(run: () => void): void {
    if (this.isPaused) this.#inbox.push(run);
    else run();
  }

  resume(): void {
    this.isPaused = false;
    for (const run of this.#inbox.splice(0)) run();
  }

  /** Breaks the link, which loses the messages in flight. */
  breakWith(other: TestPubSubTransport): void {
    for (const [one, its] of [
      [this, other],
      [other, this],
    ] as const) {
      one.#broken.add(its);
      one.receiver?.disconnected(its.id);
    }
  }

  #hand(receiver: TestPubSubTransport, word: MessageWord): void {
    receiver.receiver?.received(this.id, word);
  }
}

/** Creates connected transports for `count` nodes. */
export function testTransports(count: number): TestPubSubTransport[] {
  const posts: TestPubSubTransport[] = [];
  for (let index = 0; index < count; index++) {
    posts.push(new TestPubSubTransport(`node-${index}`, posts));
  }
  return posts;
}
