/**
 * CLIENT TRACKING ... REDIRECT to a connection of another node. The tracking client's node sends its invalidations until they are
 * acknowledged; a duplicate is harmless. Each request also renews a lease at the target's node, and carries all that the redirect has
 * queued. If the lease expires, invalidations may have been lost, so that node closes the target, as a restart of Redis would.
 *
 * Intervals count maintenance ticks of 250 ms, so that a stall of this node does not use them up.
 */
import { z } from "zod";
import type { ClientView } from "../../security/client/client-view.ts";

const RENEWAL_TICKS = 2;
/** A target is closed if the node of one of its tracking clients has been silent for this long. */
export const REDIRECT_LEASE_TICKS = 12;
/** A redirect is broken if the target's node has been silent for this long. Its lease is then no longer renewed. */
export const REDIRECT_SILENCE_TICKS = 20;
/** Beyond this many queued bytes of a redirect, one invalidation of all keys replaces them. A request takes no further redirects at this size. */
export const REDIRECT_QUEUE_BYTES_MAX: number = 128 * 1024;
/** An estimate of the encoding's overhead. */
const KEY_OVERHEAD_BYTES = 6;
const REDIRECT_OVERHEAD_BYTES = 48;

/** The keys of one invalidation message, or null for all keys. */
export type InvalidatedKeys = readonly string[] | null;

/** "ended" releases the lease, and "abandoned" closes the target at once. */
const stateSchema = z.enum(["open", "ended", "abandoned"]);
const requestSchema = z.object({
  run: z.string(),
  redirects: z.array(
    z.tuple([z.number(), z.number(), stateSchema, z.array(z.array(z.string()).nullable())]),
  ),
});
/** The numbers of the redirects whose targets are gone. */
const replySchema = z.array(z.number());

export interface RedirectNode {
  readonly name: string;
  readonly shardId: number | null;
}

export interface RedirectPorts {
  /** Identifies this run of this node. */
  runId(): string;
  /** Passes the request to `RedirectLeases.received` of the node. `done` gets undefined without a reply, possibly synchronously. */
  send(node: RedirectNode, request: unknown, done: (reply: unknown) => void): void;
  /** Runs a callback after the current event loop iteration. */
  defer(run: () => void): void;
}

/** The redirects to one node. At most one request is in flight. */
interface Route {
  readonly node: RedirectNode;
  readonly due: Set<Redirect>;
  isBusy: boolean;
}

/** The invalidations of one tracking client. */
export class Redirect {
  readonly number: number;
  readonly targetId: number;
  readonly route: Route;
  state: z.infer<typeof stateSchema> = "open";
  isBroken = false;
  silentTicks = 0;
  queue: InvalidatedKeys[] = [];
  queuedBytes = 0;
  /** Called once, when the target's node has granted the lease or the redirect has broken. */
  onOpened: ((isOpen: boolean) => void) | null = null;
  /** Called if the redirect breaks with invalidations that the target may not have got. */
  onLost: () => void = () => undefined;

  constructor(number: number, targetId: number, route: Route) {
    this.number = number;
    this.targetId = targetId;
    this.route = route;
  }

  enqueue(keys: InvalidatedKeys): void {
    // A queued invalidation of all keys arrives after this change, so it covers it.
    if (this.queue[0] === null) return;
    for (const key of keys ?? []) this.queuedBytes += key.length + KEY_OVERHEAD_BYTES;
    if (keys !== null && this.queuedBytes <= REDIRECT_QUEUE_BYTES_MAX) this.queue.push(keys);
    else [this.queue, this.queuedBytes] = [[null], 0];
  }
}

interface Sent {
  readonly redirect: Redirect;
  readonly state: Redirect["state"];
  readonly queue: readonly InvalidatedKeys[];
}

/** The side of the tracking clients. */
export class Redirects {
  readonly #ports: RedirectPorts;
  readonly #all = new Set<Redirect>();
  readonly #routes = new Map<string, Route>();
  #lastNumber = 0;
  #ticks = 0;
  #isStopping = false;

  constructor(ports: RedirectPorts) {
    this.#ports = ports;
  }

  /** Calls `done` later, with null if the target is gone or unreachable. The caller must `end` the redirect. */
  open(node: RedirectNode, targetId: number, done: (redirect: Redirect | null) => void): void {
    const route = this.#routes.getOrInsert(node.name, { node, due: new Set(), isBusy: false });
    const redirect = new Redirect(++this.#lastNumber, targetId, route);
    redirect.onOpened = (isOpen) => done(isOpen ? redirect : null);
    this.#all.add(redirect);
    this.#schedule(redirect);
  }

  /** Returns false if the redirect is broken. */
  forward(redirect: Redirect, keys: InvalidatedKeys): boolean {
    if (redirect.isBroken || redirect.state !== "open") return false;
    redirect.enqueue(keys);
    this.#schedule(redirect);
    return true;
  }

  /** Queued invalidations are still delivered. */
  end(redirect: Redirect): void {
    if (redirect.isBroken || redirect.state !== "open") return;
    redirect.state = this.#isStopping ? "abandoned" : "ended";
    redirect.onLost = () => undefined;
    this.#schedule(redirect);
  }

  /** Closes all targets. For when this node closes its clients, because idle ones would not notice that their tracking has ended. */
  abandon(): void {
    for (const redirect of this.#all) {
      if (redirect.state !== "open") continue;
      redirect.state = "abandoned";
      this.#schedule(redirect);
    }
  }

  stop(): void {
    this.#isStopping = true;
    this.abandon();
  }

  tick(): void {
    const renews = ++this.#ticks % RENEWAL_TICKS === 0;
    for (const redirect of this.#all) {
      if (++redirect.silentTicks > REDIRECT_SILENCE_TICKS) this.#break(redirect, false);
      else if (renews || redirect.route.due.has(redirect)) this.#schedule(redirect);
    }
    if (this.#all.size === 0) this.#routes.clear();
  }

  #schedule(redirect: Redirect): void {
    const { route } = redirect;
    route.due.add(redirect);
    if (route.isBusy) return;
    route.isBusy = true;
    this.#ports.defer(() => this.#send(route));
  }

  #send(route: Route): void {
    const batch: Sent[] = [];
    let sizeBytes = 0;
    for (const redirect of route.due) {
      if (sizeBytes >= REDIRECT_QUEUE_BYTES_MAX) break;
      route.due.delete(redirect);
      batch.push({ redirect, state: redirect.state, queue: redirect.queue });
      sizeBytes += redirect.queuedBytes + REDIRECT_OVERHEAD_BYTES;
      [redirect.queue, redirect.queuedBytes] = [[], 0];
    }
    route.isBusy = batch.length > 0;
    if (!route.isBusy) return;
    const redirects = batch.map(({ redirect: { number, targetId }, state, queue }) => [
      number,
      targetId,
      state,
      queue,
    ]);
    this.#ports.send(route.node, { run: this.#ports.runId(), redirects }, (reply) => {
      const numbers = replySchema.safeParse(reply).data;
      const gone = numbers === undefined ? null : new Set(numbers);
      for (const sent of batch) this.#settle(sent, gone);
      // After a failure, the next tick tries again.
      if (gone === null) route.isBusy = false;
      else this.#send(route);
    });
  }

  /** `gone` is null if the request has failed. */
  #settle({ redirect, state, queue }: Sent, gone: ReadonlySet<number> | null): void {
    if (redirect.isBroken || gone?.has(redirect.number) === true) {
      this.#break(redirect, queue.length > 0);
    } else if (gone === null) {
      for (const keys of queue) redirect.enqueue(keys);
      redirect.route.due.add(redirect);
    } else if (state === "open") {
      redirect.silentTicks = 0;
      opened(redirect, true);
    } else {
      this.#break(redirect, false);
    }
  }

  #break(redirect: Redirect, hasLostSent: boolean): void {
    const hasLost = hasLostSent || redirect.queue.length > 0;
    redirect.isBroken = true;
    redirect.queue = [];
    redirect.route.due.delete(redirect);
    this.#all.delete(redirect);
    opened(redirect, false);
    if (hasLost) redirect.onLost();
  }
}

function opened(redirect: Redirect, isOpen: boolean): void {
  const { onOpened } = redirect;
  redirect.onOpened = null;
  onOpened?.(isOpen);
}

export interface LeasePorts {
  clientById(id: number): ClientView | undefined;
  deliver(target: ClientView, keys: InvalidatedKeys): void;
  /** Called before a target is closed. */
  interrupted(): void;
}

/** The side of the targets. */
export class RedirectLeases {
  readonly #ports: LeasePorts;
  readonly #leases = new Map<string, { readonly target: ClientView; ticksLeft: number }>();

  constructor(ports: LeasePorts) {
    this.#ports = ports;
  }

  /** Handles a request of `Redirects`, and returns the reply. */
  received(body: unknown): z.infer<typeof replySchema> | null {
    const request = requestSchema.safeParse(body).data;
    if (request === undefined) return null;
    const gone: number[] = [];
    for (const [number, targetId, state, queue] of request.redirects) {
      const name = `${request.run}/${number}`;
      const target = this.#ports.clientById(targetId);
      this.#leases.delete(name);
      if (target === undefined || target.isClosing) {
        gone.push(number);
        continue;
      }
      if (target.notifiedOf === "nothing") target.notifiedOf = "keys";
      for (const keys of queue) this.#ports.deliver(target, keys);
      if (state === "open") this.#leases.set(name, { target, ticksLeft: REDIRECT_LEASE_TICKS });
      else if (state === "abandoned") this.#close(target);
    }
    return gone;
  }

  tick(): void {
    for (const [name, lease] of this.#leases) {
      if (--lease.ticksLeft > 0) continue;
      this.#leases.delete(name);
      this.#close(lease.target);
    }
  }

  #close(target: ClientView): void {
    if (target.isClosing) return;
    this.#ports.interrupted();
    target.close(true);
  }
}
