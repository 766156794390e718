/**
 * Checks that all subscribers receive the messages of scripts and transactions in log order, and that the times of scripts rise along
 * the log. The message of a script ends with the value of a counter that it has raised, and with its TIME.
 */
import type { WatchedSubscriber } from "./no-subscriber-gap.ts";
import { Violation } from "./observer.ts";

export class LogOrder {
  /** The microseconds of each script, by the value of the counter. */
  readonly #times = new Map<number, number>();
  /** The message that follows each one, as the first subscriber has seen it. */
  readonly #next = new Map<string, string>();
  readonly #last = new WeakMap<WatchedSubscriber, { text: string; counter: number | null }>();

  received(subscriber: WatchedSubscriber, message: string): void {
    const [text, ...numbers] = message.split(" ");
    const last = this.#last.get(subscriber);
    const expected = last === undefined ? text : this.#next.getOrInsert(last.text, text);
    if (text !== expected) {
      throw new Violation(
        "log order",
        `after ${last!.text}, ${subscriber.name} got ${text}, and another subscriber ${expected}`,
      );
    }
    let counter = last?.counter ?? null;
    if (numbers.length > 0) {
      const [value, seconds, microseconds] = numbers.map(Number);
      if (counter !== null && value !== counter + 1)
        throw new Violation("log order", `${subscriber.name} got script ${value} after ${counter}`);
      counter = value;
      this.#checkTime(value, seconds * 1e6 + microseconds);
    }
    this.#last.set(subscriber, { text, counter });
  }

  #checkTime(counter: number, time: number): void {
    const isEqualEverywhere = this.#times.getOrInsert(counter, time) === time;
    const before = this.#times.get(counter - 1) ?? -Infinity;
    const after = this.#times.get(counter + 1) ?? Infinity;
    if (isEqualEverywhere && before < time && time < after) return;
    throw new Violation(
      "times rise",
      `script ${counter} has the time ${time}, and its neighbours have ${before} and ${after}`,
    );
  }
}
