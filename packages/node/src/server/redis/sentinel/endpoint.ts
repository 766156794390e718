/** One Sentinel port with its subscribers. Its channels are separate from the data ports', so no client can forge an event. */
import type { SubscriptionKind } from "../../../engine/commands/views/pubsub-view.ts";
import type { ClientView, SentinelPort } from "../../../security/client/client-view.ts";
import type { MemberView } from "../../../cluster/replica/replica-view.ts";
import { Deliveries } from "../../pubsub/deliveries.ts";
import { Subscriptions } from "../../pubsub/subscriptions.ts";
import { Topology, type SentinelRecord } from "./topology.ts";

export class SentinelEndpoint extends Topology implements SentinelPort {
  readonly #subscriptions = new Subscriptions();
  // Events need no check for stale ACLs here, because the caller postpones `announce` while the ACL state is stale.
  readonly #deliveries = new Deliveries(this.#subscriptions, {
    knowsUsers: () => true,
    withheld: () => undefined,
  });
  #announcedAddress = "? 0";
  /** The last announced flags of each replica and Sentinel, by its description. */
  #announcedFlags = new Map<string, unknown>();

  subscribe(client: ClientView, kind: SubscriptionKind, name: string): void {
    this.#subscriptions.add(client, kind, name);
  }

  unsubscribe(client: ClientView, kind: SubscriptionKind, name: string): void {
    this.#subscriptions.remove(client, kind, name);
  }

  forget(client: ClientView): void {
    this.#subscriptions.removeAll(client);
  }

  /** Publishes what has changed since the last call. */
  announce(master: MemberView): void {
    const { ip, port } = this.addressOf(master);
    const address = `${ip} ${port}`;
    if (address !== this.#announcedAddress) {
      this.#publish("+switch-master", `${this.masterName} ${this.#announcedAddress} ${address}`);
      this.#announcedAddress = address;
    }
    const before = this.#announcedFlags;
    this.#announcedFlags = new Map();
    const compare = (role: string, record: SentinelRecord): void => {
      // It includes the master, so every replica is new after a switch. node-redis relies on that `+slave`.
      const text = `${role} ${record["name"]} ${record["ip"]} ${record["port"]} @ ${this.masterName} ${address}`;
      const { flags } = record;
      this.#announcedFlags.set(text, flags);
      if (!before.has(text)) this.#publish(`+${role}`, text);
      if (flags !== (before.get(text) ?? role))
        this.#publish(flags === role ? "-sdown" : "+sdown", text);
    };
    for (const record of this.replicas()) compare("slave", record);
    for (const record of this.sentinels()) compare("sentinel", record);
  }

  #publish(channel: string, message: string): void {
    this.#deliveries.deliver({
      isShard: false,
      channel: Buffer.from(channel),
      message: Buffer.from(message),
    });
  }
}
