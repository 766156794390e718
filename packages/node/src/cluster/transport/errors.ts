import { CodedError } from "../../platform/os/coded-error.ts";

/** Errors of the peer network. Metrics and logs carry the code, and the message is for display. */
export type PeerErrorCode =
  /** A frame announces more bytes than the limit. */
  | "frameTooLarge"
  /** A frame cannot be decoded. */
  | "frameMalformed"
  /** A frame of a kind this version does not know. */
  | "frameUnknownKind"
  /** The first bytes are not those of a Ferrite node. */
  | "notFerrite"
  /** The other side speaks another version of the peer protocol. */
  | "protocolVersion"
  /** A frame for a group that this node does not have. */
  | "wrongGroup"
  /** A frame that is not allowed in the link's current state. */
  | "outOfOrder"
  /** A message cannot be encoded, which is a bug in the caller. */
  | "notEncodable"
  /** A certificate file cannot be used. */
  | "tlsFiles"
  /** The peer's certificate is not one of the member it claims to be. */
  | "peerCertificate"
  /** The peer port cannot be opened. */
  | "listen"
  /** A setting cannot be used. */
  | "badOption"
  /** The network was stopped while something was waiting for it. */
  | "stopped";

export class PeerError extends CodedError<PeerErrorCode> {
  override readonly name: string = "PeerError";
}

export function badOption(text: string): PeerError {
  return new PeerError("badOption", text);
}
