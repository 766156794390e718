/**
 * Binds certificate names to members when a `peer-allowed-san` pattern does not identify the member.
 *
 * A pattern such as `spiffe://example.org/ferrite/*` accepts every node's certificate, and would let any node impersonate another. The
 * SAN of a member's first link is therefore bound to it, one to one, for the life of this process (trust on first use).
 */
export class IdentityBindings {
  readonly #sanOf = new Map<string, string>();
  readonly #memberOf = new Map<string, string>();

  /** The reason why `member` must not use `san`, or null. */
  conflict(member: string, san: string): string | null {
    const known = this.#sanOf.get(member);
    if (known !== undefined && known !== san) {
      return (
        `"${member}" was known by the name ${known} of its certificate and now comes with ${san}: ` +
        "one node may not speak for another. Restart this node if the name was changed on purpose."
      );
    }
    const other = this.#memberOf.get(san);
    if (other !== undefined && other !== member) {
      return (
        `The name ${san} of the certificate is that of "${other}", and "${member}" comes with it: ` +
        "every node needs a name of its own in its certificate."
      );
    }
    return null;
  }

  /** Must be called only if `conflict` returns null. */
  bind(member: string, san: string): void {
    this.#sanOf.set(member, san);
    this.#memberOf.set(san, member);
  }

  /** Removes the binding of a former member. */
  forget(member: string): void {
    const san = this.#sanOf.get(member);
    if (san === undefined) return;
    this.#sanOf.delete(member);
    this.#memberOf.delete(san);
  }
}
