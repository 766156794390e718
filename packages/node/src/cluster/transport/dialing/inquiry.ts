/**
 * Finds out which node is at an address, by connecting, exchanging hellos and closing.
 *
 * The certificate chain is verified before anything is sent, as on every link. The name can be checked only after the other side's
 * hello. A wanted peer is then dialed by name.
 */
import { DialAttempt, type DialFailure } from "./dial-attempt.ts";
import type { Hello } from "../codec/hello.ts";
import { PeerLink, type LinkServices, type LinkHandlers } from "../link/link.ts";
import type { PeerGate } from "../handshake/peer-gate.ts";

export interface InquiryHandlers extends Pick<LinkHandlers, "onHello" | "onRefusal"> {
  helloOn(link: PeerLink): Hello;
  onFailed(failure: DialFailure): void;
}

/** Resolves when the inquiry has ended, whatever its outcome. `running` holds the function that cancels it until then. */
export async function inquire(
  address: string,
  gate: PeerGate,
  services: LinkServices,
  handlers: InquiryHandlers,
  running: Set<() => void>,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const ignore = (): void => undefined;
  let link: PeerLink | null = null;
  const target = { name: null, address, connectTimeoutMs: services.limits.connectTimeoutMs };
  const attempt = new DialAttempt(target, gate, services, {
    connected: (socket, certificates) => {
      link = new PeerLink(socket, { certificates, receivesPayload: false }, services, {
        onHello: (opened, hello) => {
          handlers.onHello(opened, hello);
          opened.end(null);
        },
        onRefusal: (refused, refusal) => handlers.onRefusal(refused, refusal),
        onSilent: ignore,
        onBroken: ignore,
        onPayload: ignore,
        onEnded: () => resolve(),
      });
      link.sayHello({ ...handlers.helloOn(link), active: false, inquiry: true });
    },
    failed: (failure) => {
      handlers.onFailed(failure);
      resolve();
    },
  });
  const cancel = (): void => {
    attempt.cancel();
    link?.destroy(new Error("not asked any more"));
    resolve();
  };
  running.add(cancel);
  attempt.start();
  await promise;
  running.delete(cancel);
}
