/**
 * Finds out which node is at an address, by connecting, exchanging hellos and closing.
 *
 * The certificate chain is verified before anything is sent, as on every link. The name can be checked only after the other side's
 * hello. A wanted peer is then dialed by name.
 */
import { DialAttempt, type DialFailure } from "./dial-attempt.ts";
import type { Hello } from "../codec/hello.ts";
import { PeerLink, type LinkServices } from "../link/link.ts";
import type { PeerGate } from "../handshake/peer-gate.ts";
import type { Refusal } from "../codec/refusal.ts";

export interface InquiryHandlers {
  helloOn(link: PeerLink): Hello;
  onAnswer(link: PeerLink, hello: Hello): void;
  onRefusal(link: PeerLink, refusal: Refusal): void;
  onFailed(failure: DialFailure): void;
}

export class Inquiry {
  /** Resolves when the inquiry has ended, whatever its outcome. */
  readonly over: Promise<void>;
  readonly #attempt: DialAttempt;
  readonly #handlers: InquiryHandlers;
  #link: PeerLink | null = null;
  #end: () => void = () => undefined;

  constructor(address: string, gate: PeerGate, services: LinkServices, handlers: InquiryHandlers) {
    this.#handlers = handlers;
    this.over = new Promise((resolve) => {
      this.#end = resolve;
    });
    const { connectTimeoutMs } = services.limits;
    this.#attempt = new DialAttempt({ name: null, address, connectTimeoutMs }, gate, services, {
      connected: (socket, certificates) => {
        const options = { certificates, receivesPayload: false };
        this.#link = new PeerLink(socket, options, services, this.#linkHandlers());
        this.#link.sayHello({ ...handlers.helloOn(this.#link), active: false, inquiry: true });
      },
      failed: (failure) => {
        handlers.onFailed(failure);
        this.#end();
      },
    });
  }

  start(): void {
    this.#attempt.start();
  }

  cancel(): void {
    this.#attempt.cancel();
    this.#link?.destroy(new Error("not asked any more"));
    this.#end();
  }

  #linkHandlers(): ConstructorParameters<typeof PeerLink>[3] {
    const ignore = (): void => undefined;
    return {
      onHello: (link, hello) => {
        this.#handlers.onAnswer(link, hello);
        link.end(null);
      },
      onRefusal: (link, refusal) => {
        this.#handlers.onRefusal(link, refusal);
      },
      onSilent: ignore,
      onBroken: ignore,
      onPayload: ignore,
      onEnded: () => {
        this.#end();
      },
    };
  }
}
