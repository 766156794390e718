/** What a node of a sharded cluster does with a request whose slot it cannot serve now, and with one that changes all shards. */
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import {
  NO_SLOT,
  slotOfRequest,
  type RequestSlot,
} from "../../../engine/commands/registry/request-slot.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { addressFor } from "../../../cluster/shards/shards-view.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { isPaused, SlotState } from "../../../engine/shards/shard-state.ts";
import type { ClientStream } from "../client/client-stream.ts";

export function redirectText(client: ClientStream, slot: number): string {
  const { shards } = client.host.view;
  const node = shards.statusOf(shards.slots.ownerOf(slot)).nodes.at(0);
  if (node === undefined) return "CLUSTERDOWN Hash slot not served";
  // Redis writes an IPv6 address without brackets, and clients split at the last colon.
  const { host, port } = splitAddress(addressFor(node, client.tls !== null));
  return `MOVED ${slot} ${host}:${port}`;
}

/** Holds back one connection's next request until its slot can be served here or has another owner. */
export class SlotRouter {
  readonly #client: ClientStream;
  /** The result of the held request's wait: an error, null for success, or undefined if it has not waited. */
  #waited: string | null | undefined = undefined;

  constructor(client: ClientStream) {
    this.#client = client;
  }

  /** Null if the request runs here, its error, or true if it is held and will be dispatched again. */
  route(slot: RequestSlot): string | true | null {
    const waited = this.#waited;
    this.#waited = undefined;
    if (typeof slot === "string") return slot;
    const client = this.#client;
    const { view, writePath } = client.host;
    if (slot <= NO_SLOT) return null;
    const state = view.shards.slots.stateOf(slot);
    if (state <= SlotState.Copying && !view.shards.isMinority) return null;
    if (typeof waited === "string") return waited;
    if (state <= SlotState.Copying) view.shards.confirmMajority(this.#hold());
    else if (isPaused(state)) view.shards.afterPause(slot, this.#hold());
    // The source may have sent the client here because this shard owns the slot by now. Catching up avoids sending it back.
    else if (state === SlotState.Importing && waited === undefined)
      writePath.confirmRead(this.#hold());
    else return redirectText(client, slot);
    return true;
  }

  #hold(): (errorText: string | null) => void {
    const resume = this.#client.holdRequest();
    return (errorText) => {
      this.#waited = errorText;
      resume();
    };
  }
}

/**
 * Returns the redirection, if any, for a read that waited for data or an index. A slot that is frozen for migration can
 * still be read here.
 */
export function lateRedirection(
  client: ClientStream,
  command: RunnableCommand,
  argv: Argv,
): string | null {
  const slot = slotOfRequest(command, argv, client.database);
  if (typeof slot === "string") return slot;
  const isHere = slot <= NO_SLOT || client.host.view.shards.slots.stateOf(slot) <= SlotState.Frozen;
  return isHere ? null : redirectText(client, slot);
}
