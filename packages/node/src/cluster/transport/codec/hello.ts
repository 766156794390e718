/**
 * The hello is the first frame in each direction of a link, and identifies the node and its cluster. It is resent whenever it changes,
 * for example when the cluster is formed or the node becomes active.
 *
 *   body:  magic "FERR" | version u16 | zero u16 | JSON (UTF-8), checked against a schema
 *
 * The magic and the version never move, so that any two versions can identify each other. The rest is JSON, because hellos are rare and
 * a JSON parser can only produce plain values.
 */
import { z } from "zod";
import { parseHostPort } from "../../../config/host-port.ts";
import { PeerError } from "../errors.ts";
import {
  FrameKind,
  GROUP_ID,
  HANDSHAKE_FRAME_BYTES_MAX,
  HEADER_BYTES,
  PROTOCOL_VERSION,
} from "./frame.ts";
import { historyReportSchema } from "../disk-history.ts";
import { malformed, type FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";
import type {
  GossipIntroduction,
  ProbeContact,
} from "../../../engine/membership/membership-ports.ts";
import { isNodeId, type Genesis, type Member } from "../../../engine/membership/member.ts";
import { isLocationName } from "../../../engine/membership/regions.ts";
import type { Validated } from "../../../platform/files/validated.ts";

/** More members than one Raft group can work with. */
export const MEMBERS_MAX = 64;
const NAME_LENGTH_MAX = 253;
const ADDRESS_LENGTH_MAX = 300;
const VERSION_LENGTH_MAX = 100;
/** An upper bound for all future releases. */
const FEATURE_LEVEL_SAID_MAX = 0xffff;
const MAGIC = 0x52524546;

/** The ports of a node for one kind of client. Null means that the node has no such port. */
export interface ClientPorts {
  readonly plain: number | null;
  readonly tls: number | null;
}

/** A member as reported by another member. */
export type HintedMember = Pick<Member, "id" | "name" | "peerAddress">;

const uuid = z.string().refine(isNodeId, "not a UUID in lower case");
/** Names must be printable, because they appear in logs and messages. */
const name = z
  .string()
  .max(NAME_LENGTH_MAX)
  .regex(/^[\x21-\x7e]+$/);
const address = z.string().max(ADDRESS_LENGTH_MAX);
const locationName = z.string().refine(isLocationName, "not a region or zone");
const optionalPort = z.int().min(1).max(0xffff).nullable();
const clientPortsSchema: z.ZodType<ClientPorts> = z.object({
  plain: optionalPort,
  tls: optionalPort,
});

const memberSchema: z.ZodType<Member> = z.strictObject({
  id: uuid,
  name,
  peerAddress: address,
  clientAddress: address,
});

const hintSchema: z.ZodType<HintedMember> = z.object({ id: uuid, name, peerAddress: address });

const gossipSchema: z.ZodType<GossipIntroduction> = z.object({
  key: z.string().regex(/^[0-9a-f]{64}$/),
  proof: z.string().regex(/^[0-9a-f]{128}$/),
  address: address.refine((text) => parseHostPort(text) !== null, "not host:port"),
});

const probesSchema: z.ZodType<ProbeContact> = z.object({
  address,
  session: z.string().regex(/^[0-9a-f]{32}$/),
});

export const genesisSchema: z.ZodType<Genesis> = z.strictObject({
  clusterId: uuid,
  members: z.array(memberSchema).min(1).max(MEMBERS_MAX),
});

export type Hello = Validated<typeof helloSchema>;
/** Unknown keys are dropped instead of refused, so that later releases can add fields. */
const helloSchema = z
  .object({
    groupId: z.int().min(0).max(0xffff_ffff),
    nodeId: uuid,
    name,
    /** SHA-256 of the cluster token, in hex. */
    tokenHash: z.string().regex(/^[0-9a-f]{64}$/),
    peerAddress: address,
    clientAddress: address,
    /** The sorted names of the founders (the nodes configured to bootstrap the cluster together), including the sender's. */
    expected: z.array(name).min(1).max(MEMBERS_MAX),
    /** The only cluster ID that this node may form, or null (bootstrap.ts). */
    promise: uuid.nullable(),
    /** The persisted ID and initial members of this node's cluster, or null before bootstrap. */
    genesis: genesisSchema.nullable(),
    /** Whether the node accepts payload frames. Never true without `genesis`. */
    active: z.boolean(),
    /** The SHA-256 of the certificate that the node presents on new links, in upper-case hex. Null if not sent. */
    certificate: z
      .string()
      .regex(/^[0-9A-F]{64}$/)
      .nullable()
      .default(null),
    /** Whether this link replaces an existing one that still has frames in flight. */
    successor: z.boolean().default(false),
    /** Whether this link only asks for the peer's hello, and then closes. */
    inquiry: z.boolean().default(false),
    /** Proof that the sender has the join-token (join-proof.ts). Null if it has none or needs none. */
    joinProof: z
      .string()
      .regex(/^[0-9a-f]{64}$/)
      .nullable()
      .default(null),
    /** The highest feature level that the node supports, or 0 if not sent. */
    featureLevel: z.int().min(0).max(FEATURE_LEVEL_SAID_MAX).default(0),
    /** The release version, for display. Empty if not sent. */
    version: z
      .string()
      .max(VERSION_LENGTH_MAX)
      .regex(/^[\x20-\x7e]*$/)
      .default(""),
    /** The host:port of the TLS client listener, or null if there is none. */
    tlsAddress: address.nullable().default(null),
    /** Absent in versions without Sentinel ports. */
    sentinelPorts: clientPortsSchema.optional(),
    /** Absent in versions without cluster ports. */
    clusterPorts: clientPortsSchema.optional(),
    /** Whether the node's configuration has users for a new cluster. Absent in release 0.4.0. */
    hasInitialUsers: z.boolean().optional(),
    /** Absent in versions without regions. */
    location: z.object({ region: locationName, zone: locationName }).optional(),
    /** The node's probe datagram endpoint, or null. A node that has one supports the probe key frame. */
    probes: probesSchema.nullable().default(null),
    /**
     * The members and their addresses, as far as the sender knows. Before bootstrap, the founders that it has met. Null if not sent.
     * These are only hints; the replicated member table is authoritative.
     */
    members: z.array(hintSchema).max(MEMBERS_MAX).nullable().default(null),
    /** The node's gossip key and address. Null if it does not gossip or did not send them. */
    gossip: gossipSchema.nullable().default(null),
    /** Absent until the node has opened its log, and in release 0.4.0. */
    history: historyReportSchema.optional(),
  })
  .refine((hello) => hello.genesis !== null || !hello.active, "active without a cluster");

/** Whether the sender lists itself as a member of its cluster. A node that is asking to join does not. */
export function claimsMembership(hello: Hello): boolean {
  return listedMembers(hello).some((member) => member.id === hello.nodeId);
}

/** The members of the sender's cluster, as far as it knows. Empty if it has no cluster. */
export function listedMembers({ genesis, members }: Hello): readonly HintedMember[] {
  return genesis === null ? [] : (members ?? genesis.members);
}

/**
 * Appends a hello frame.
 * @throws PeerError notEncodable when it is larger than a handshake frame may be.
 */
export function writeHello(writer: FrameWriter, hello: Hello, senderTimeMs: number): void {
  const json = Buffer.from(JSON.stringify(hello), "utf8");
  const bodyBytes = 8 + json.length;
  if (HEADER_BYTES + bodyBytes > HANDSHAKE_FRAME_BYTES_MAX) {
    throw new PeerError("notEncodable", `A hello of ${bodyBytes} bytes is too large.`);
  }
  writer.begin(FrameKind.Hello, GROUP_ID, senderTimeMs, bodyBytes, 8);
  writer.u32(MAGIC);
  writer.u16(PROTOCOL_VERSION);
  writer.u16(0);
  writer.bytes(json);
}

/** @throws PeerError notFerrite, protocolVersion, frameMalformed */
export function readHello(reader: FrameReader): Hello {
  if (reader.remainingBytes < 8 || reader.u32() !== MAGIC) {
    throw new PeerError("notFerrite", "The first bytes are not those of a Ferrite node.");
  }
  const version = reader.u16();
  if (version !== PROTOCOL_VERSION) {
    throw new PeerError(
      "protocolVersion",
      `The peer speaks version ${version} of the peer protocol, this node ${PROTOCOL_VERSION}.`,
    );
  }
  reader.u16();
  const text = reader.bytes(reader.remainingBytes).toString("utf8");
  reader.finish();
  const parsed = helloSchema.safeParse(parseJson(text));
  if (!parsed.success) {
    throw malformed(`the hello does not fit its schema (${z.prettifyError(parsed.error)})`);
  }
  return parsed.data;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw malformed("the hello is not JSON");
  }
}
