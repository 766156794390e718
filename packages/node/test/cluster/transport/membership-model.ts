/**
 * A minimal model of Raft membership for bootstrap tests: the list of committed configurations. Each node knows a
 * prefix of it.
 */

/** A node id with its name. */
export interface MemberIdentity {
  readonly id: string;
  readonly name: string;
}

export interface Configuration {
  readonly voters: readonly MemberIdentity[];
  readonly learners: readonly MemberIdentity[];
}

export class MembershipModel {
  readonly #configurations: Configuration[];

  constructor(founders: readonly MemberIdentity[]) {
    this.#configurations = [{ voters: founders.map(identityOf), learners: [] }];
  }

  get version(): number {
    return this.#configurations.length - 1;
  }

  get latest(): Configuration {
    return this.#configurations[this.version];
  }

  /** Returns the members in a version of the configuration. If two IDs share a name, the newer ID counts. */
  membersAt(version: number): readonly MemberIdentity[] {
    const { voters, learners } = this.#configurations[version];
    const joining = new Set(learners.map(({ name }) => name));
    return [...voters.filter(({ name }) => !joining.has(name)), ...learners];
  }

  /** Whether these ids form a quorum. */
  isMajority(ids: ReadonlySet<string>, configuration: Configuration = this.latest): boolean {
    const { voters } = configuration;
    return voters.filter(({ id }) => ids.has(id)).length * 2 > voters.length;
  }

  /** Adds a learner. Returns false without a reachable quorum. */
  admit(newcomer: MemberIdentity, reachable: ReadonlySet<string>): boolean {
    if (!this.isMajority(reachable)) return false;
    const { voters, learners } = this.latest;
    const others = learners.filter(({ name }) => name !== newcomer.name);
    this.#configurations.push({ voters, learners: [...others, identityOf(newcomer)] });
    return true;
  }

  /** Promotes a learner, replacing the older id of its name (O07). It needs a quorum of both configurations. */
  promote(learner: MemberIdentity, reachable: ReadonlySet<string>): boolean {
    const { voters, learners } = this.latest;
    if (!learners.some(({ id }) => id === learner.id)) return false;
    const next: Configuration = {
      voters: [...voters.filter(({ name }) => name !== learner.name), identityOf(learner)],
      learners: learners.filter(({ id }) => id !== learner.id),
    };
    if (!this.isMajority(reachable) || !this.isMajority(reachable, next)) return false;
    this.#configurations.push(next);
    return true;
  }
}

function identityOf({ id, name }: MemberIdentity): MemberIdentity {
  return { id, name };
}
