/** Posts of some nodes that hand each other what they send: in order, a turn of the event loop later. Links can break, and nodes stand still. */
import type { Post } from "../../../../src/server/pubsub/post.ts";
import type { MessageWord } from "../../../../src/cluster/replica/transport.ts";

export class TestPost implements Post {
  readonly id: string;
  incarnation = 1;
  receiver: Post["receiver"] = null;
  /** What this node has applied of the log. */
  applied = 0;
  /** It has begun to catch up; called to let it. */
  readonly catchUps: ((isSure: boolean) => void)[] = [];
  /** It takes nothing in; what comes waits. */
  isStill = false;
  readonly #others: TestPost[];
  readonly #broken = new Set<TestPost>();
  #inbox: (() => void)[] = [];

  constructor(id: string, others: TestPost[]) {
    this.id = id;
    this.#others = others;
  }

  peers(): readonly string[] {
    return this.#others
      .filter((other) => other !== this && !this.#broken.has(other))
      .map(({ id }) => id);
  }

  othersCount(): number {
    return this.#others.length - 1;
  }

  send(to: string, word: MessageWord): boolean {
    const receiver = this.#others.find(({ id }) => id === to);
    if (receiver === undefined || this.#broken.has(receiver)) return false;
    // As decoded from a frame: bytes somewhere in a larger buffer.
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

  /** The log is applied here up to there. */
  apply(index: number): void {
    this.applied = index;
    for (const done of this.catchUps.splice(0)) done(true);
  }

  take(run: () => void): void {
    if (this.isStill) this.#inbox.push(run);
    else run();
  }

  goOn(): void {
    this.isStill = false;
    for (const run of this.#inbox.splice(0)) run();
  }

  /** The link between the two breaks, and what is on it is lost. */
  breakWith(other: TestPost): void {
    for (const [one, its] of [
      [this, other],
      [other, this],
    ] as const) {
      one.#broken.add(its);
      one.receiver?.disconnected(its.id);
    }
  }

  #hand(receiver: TestPost, word: MessageWord): void {
    receiver.receiver?.received(this.id, word);
  }
}

/** Posts of so many nodes. */
export function testPosts(count: number): TestPost[] {
  const posts: TestPost[] = [];
  for (let index = 0; index < count; index++) {
    posts.push(new TestPost(`node-${index}`, posts));
  }
  return posts;
}
