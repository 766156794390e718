/** The payloads of an open link: messages between replicas, and the key for probe datagrams. */
import type { ProbeKey } from "../../../engine/membership/probe-links.ts";
import type { PeerPayload } from "../../replica/transport.ts";

/** Sent only to peers whose hello has `probes`, because others do not know this frame kind. */
export type KeyPayload = { readonly kind: "probeKey" } & ProbeKey;

export type LinkPayload = PeerPayload | KeyPayload;
