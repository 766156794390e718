/** A position in an audit hash chain: a record's sequence number and its hash (64 hex digits). */
export interface ChainHead {
  readonly sequence: number;
  readonly hash: string;
}
