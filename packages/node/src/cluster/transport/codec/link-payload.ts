/** What travels on an open link: what replicas say to each other, and the key that datagrams are sealed under. */
import type { ProbeKey } from "../../../engine/membership/probe-links.ts";
import type { PeerPayload } from "../../replica/transport.ts";

/** Only to peers that say in their hello where they take datagrams: others do not know this kind. */
export type KeyPayload = { readonly kind: "probeKey" } & ProbeKey;

export type LinkPayload = PeerPayload | KeyPayload;
