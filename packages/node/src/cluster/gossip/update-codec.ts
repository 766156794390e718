/**
 * The wire format of gossip messages: one MessagePack array each. A later version may append elements to any array. A
 * missing or mistyped element invalidates the whole message. Member IDs are 16 bytes.
 *
 *   facts:          [incarnation, sequence, name, version, feature level, role, applied index,
 *                    [clients, operations per second, used bytes], certificate days left | null,
 *                    [client, client TLS | null, peer, HTTP | null] | null]
 *   suspicions:     [incarnation, sequence, [[member, incarnation], ...]]
 *   announcements:  [incarnation, sequence, "leaving"]
 *
 * The fields are validated by hand, so that the worker need not load a schema library.
 */
import type { Role } from "@ferrite/raft";
// This entry point of msgpackr does not load its native addon.
import { Packr, Unpackr } from "msgpackr/pack";
import type { ListenerAddresses, MemberFacts } from "../replica/members/gossip-view.ts";
import { parseHostPort } from "../../config/host-port.ts";
import { PAYLOAD_BYTES_MAX, SUSPECTED_MAX } from "./limits.ts";
import type { GossipTopic } from "./network.ts";
import type { GossipUpdate, Stamp, Suspicion } from "./updates.ts";

export interface StampedUpdate {
  readonly stamp: Stamp;
  readonly update: GossipUpdate;
}

const packr = new Packr({ useRecords: false });
const unpackr = new Unpackr({ useRecords: false, mapsAsObjects: true });
const ROLES: readonly Role[] = ["follower", "preCandidate", "candidate", "leader", "learner"];
const NAME_LENGTH_MAX = 253;
const VERSION_LENGTH_MAX = 100;
const FEATURE_LEVEL_MAX = 0xffff;
const CERTIFICATE_DAYS_MAX = 1_000_000;
const ID_BYTES = 16;

/** Stays within `PAYLOAD_BYTES_MAX` by omitting addresses that are too long, and suspicions beyond the limit. */
export function encodeGossipUpdate({ stamp, update }: StampedUpdate): Uint8Array {
  const bytes = pack(stamp, fieldsOf(update));
  if (bytes.length <= PAYLOAD_BYTES_MAX || update.topic !== "facts") return bytes;
  return pack(stamp, fieldsOf({ ...update, facts: { ...update.facts, addresses: null } }));
}

function pack({ incarnation, sequence }: Stamp, fields: readonly unknown[]): Uint8Array {
  return packr.pack([incarnation, sequence, ...fields]);
}

function fieldsOf(update: GossipUpdate): readonly unknown[] {
  if (update.topic === "announcements") return [update.announcement];
  if (update.topic === "suspicions") {
    const reported = update.suspicions.slice(0, SUSPECTED_MAX);
    return [reported.map(({ id, incarnation }) => [idBytes(id), incarnation])];
  }
  const { name, version, featureLevel, role, appliedIndex, load, addresses } = update.facts;
  return [
    name,
    version,
    featureLevel,
    role,
    appliedIndex,
    [load.clients, load.operationsPerSecond, load.usedBytes],
    update.facts.certificateDaysLeft,
    addresses === null
      ? null
      : [addresses.client, addresses.clientTls, addresses.peer, addresses.http],
  ];
}

/** Returns null if the bytes are not a valid message of this topic. */
export function decodeGossipUpdate(topic: GossipTopic, bytes: Uint8Array): StampedUpdate | null {
  try {
    const [incarnation, sequence, ...fields] = list(unpackr.unpack(bytes));
    const stamp = { incarnation: count(incarnation), sequence: count(sequence) };
    return { stamp, update: updateOf(topic, fields) };
  } catch {
    // A peer may send anything: invalid MessagePack, excessive nesting or the wrong structure.
    return null;
  }
}

function updateOf(topic: GossipTopic, fields: readonly unknown[]): GossipUpdate {
  if (topic === "facts") return { topic, facts: factsOf(fields) };
  if (topic === "suspicions") {
    const suspicions = list(fields[0]);
    if (suspicions.length > SUSPECTED_MAX) throw new MalformedMessage();
    return { topic, suspicions: suspicions.map(suspicionOf) };
  }
  if (fields[0] !== "leaving") throw new MalformedMessage();
  return { topic, announcement: fields[0] };
}

function factsOf(fields: readonly unknown[]): MemberFacts {
  const [name, version, featureLevel, role, appliedIndex, load, daysLeft, addresses] = fields;
  const [clients, operationsPerSecond, usedBytes] = list(load);
  const known = ROLES.find((each) => each === role);
  if (known === undefined) throw new MalformedMessage();
  return {
    name: printable(name, NAME_LENGTH_MAX),
    version: printable(version, VERSION_LENGTH_MAX),
    featureLevel: count(featureLevel, FEATURE_LEVEL_MAX),
    role: known,
    appliedIndex: count(appliedIndex),
    load: {
      clients: count(clients),
      operationsPerSecond: count(operationsPerSecond),
      usedBytes: count(usedBytes),
    },
    certificateDaysLeft: daysLeft === null ? null : days(daysLeft),
    addresses: addresses === null ? null : addressesOf(list(addresses)),
  };
}

function addressesOf([client, clientTls, peer, http]: readonly unknown[]): ListenerAddresses {
  return {
    client: address(client),
    clientTls: clientTls === null ? null : address(clientTls),
    peer: address(peer),
    http: http === null ? null : address(http),
  };
}

function suspicionOf(value: unknown): Suspicion {
  const [member, incarnation] = list(value);
  if (!(member instanceof Uint8Array) || member.length !== ID_BYTES) throw new MalformedMessage();
  return { id: idText(member), incarnation: count(incarnation) };
}

/** Caught in `decodeGossipUpdate`. */
class MalformedMessage extends Error {}

function list(value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw new MalformedMessage();
  return value;
}

function count(value: unknown, max: number = Number.MAX_SAFE_INTEGER): number {
  if (typeof value !== "number" || !Number.isInteger(value) || value < 0 || value > max) {
    throw new MalformedMessage();
  }
  return value;
}

/** Negative if the certificate has expired. */
function days(value: unknown): number {
  if (typeof value !== "number" || !Number.isInteger(value)) throw new MalformedMessage();
  if (Math.abs(value) > CERTIFICATE_DAYS_MAX) throw new MalformedMessage();
  return value;
}

/** Only printable ASCII is accepted, because the text is displayed to operators. */
function printable(value: unknown, lengthMax: number): string {
  if (typeof value !== "string" || value.length > lengthMax || !/^[\x20-\x7e]*$/.test(value)) {
    throw new MalformedMessage();
  }
  return value;
}

function address(value: unknown): string {
  const text = printable(value, NAME_LENGTH_MAX + 10);
  if (parseHostPort(text) === null) throw new MalformedMessage();
  return text;
}

function idBytes(id: string): Uint8Array {
  return Buffer.from(id.replaceAll("-", ""), "hex");
}

function idText(bytes: Uint8Array): string {
  const hex = Buffer.from(bytes).toString("hex");
  const parts = [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20)];
  return [...parts, hex.slice(20)].join("-");
}
