/**
 * Checks that a subscriber that stays connected misses no message. It receives every acknowledged message that was sent after its
 * subscription was confirmed, and it never receives a message while it lacks the previous one of the same publisher connection.
 */
import { Violation } from "./observer.ts";

export interface WatchedSubscriber {
  readonly name: string;
  readonly channel: string;
  readonly received: Set<string>;
  isOpen(): boolean;
}

interface SentMessage {
  /** The message that the same connection sent to the same channel before, by the same path. */
  readonly previous: string | undefined;
  readonly owedTo: readonly WatchedSubscriber[];
  isAcknowledged: boolean;
}

export class NoSubscriberGap {
  #subscribers: WatchedSubscriber[] = [];
  readonly #sent: Map<string, SentMessage> = new Map();

  subscribed(subscriber: WatchedSubscriber): void {
    this.#subscribers = [...this.#subscribers.filter((each) => each.isOpen()), subscriber];
  }

  /** `text` must be unique. */
  sent(channel: string, text: string, previous: string | undefined): void {
    const owedTo = this.#subscribers.filter((subscriber) => subscriber.channel === channel);
    this.#sent.set(text, { previous, owedTo, isAcknowledged: false });
  }

  acknowledged(text: string): void {
    this.#sent.get(text)!.isAcknowledged = true;
  }

  received(subscriber: WatchedSubscriber, text: string): void {
    const previous = this.#sent.get(text)?.previous;
    if (previous !== undefined && this.#lacks(subscriber, previous)) {
      throw new Violation(
        "no subscriber gap",
        `${subscriber.name} got ${text} without ${previous}`,
      );
    }
    subscriber.received.add(text);
  }

  /** Describes a message that a connected subscriber still lacks, or returns null. */
  outstanding(): string | null {
    for (const [text, { owedTo }] of this.#sent) {
      const subscriber = owedTo.find((each) => this.#lacks(each, text) && each.isOpen());
      if (subscriber !== undefined) return `${subscriber.name} is connected and lacks ${text}`;
    }
    return null;
  }

  /** Call once the cluster has had time to deliver or to disconnect. */
  finish(): void {
    const gap = this.outstanding();
    if (gap !== null) throw new Violation("no subscriber gap", gap);
  }

  #lacks(subscriber: WatchedSubscriber, text: string): boolean {
    const { isAcknowledged, owedTo } = this.#sent.get(text)!;
    return isAcknowledged && !subscriber.received.has(text) && owedTo.includes(subscriber);
  }
}
