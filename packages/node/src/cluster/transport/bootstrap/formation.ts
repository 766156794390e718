/**
 * Carries out the decisions of bootstrap.ts: notifies the peers, persists the genesis (the cluster's ID and initial
 * members), and logs what the node is waiting for.
 */
import { BootstrapState, type BootstrapDecision } from "./bootstrap.ts";
import { PeerError } from "../errors.ts";
import type { Hello } from "../codec/hello.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import type { Genesis, Member } from "../../../engine/membership/member.ts";
import type { PeerNetworkOptions } from "../options.ts";
import type { PeerPorts } from "../ports.ts";
import { QUORUM_ADVICE } from "../../replica/readiness.ts";
import type { Refusal } from "../codec/refusal.ts";

/** A sole founder listens for this many of the longest redial delay. */
const LISTEN_SHARE = 1.5;

type AskDecision = Extract<BootstrapDecision, { readonly kind: "ask" }>;

export interface FormationOwner {
  readonly options: PeerNetworkOptions;
  readonly ports: PeerPorts;
  /** This node with its current addresses. */
  member(): Member;
  /** Resends this node's changed hello on every link. */
  announceHello(): void;
  /** Called once the genesis is durable. */
  formed(genesis: Genesis): void;
  /** Closes all links, because their hellos are obsolete. */
  forgetLinks(): void;
}

export class Formation {
  readonly #owner: FormationOwner;
  readonly #complaints: LogLimiter;
  readonly expectedNames: readonly string[];
  #state: BootstrapState | null = null;
  #heard: Hello[] = [];
  genesis: Genesis | null;
  #problem: string | null = "The cluster is not being formed yet.";
  #persisting = false;
  #stopped = false;
  #isAsking = false;
  /** True during the first search of the seeds, which may reveal an existing cluster. */
  #isSearching: boolean;
  /** True while a sole founder waits for the hello of a cluster that already has its name. */
  #isListening = false;
  /** Such a cluster has called. */
  #isClaimed = false;
  #cancelListening: () => void = () => undefined;
  #waiter: PromiseWithResolvers<Genesis> | null = null;

  constructor(owner: FormationOwner) {
    const { options } = owner;
    this.#owner = owner;
    this.#complaints = new LogLimiter(options.limits.repeatedLogIntervalMs);
    this.genesis = options.genesis;
    const named = [options.identity.name, ...options.peers.map((peer) => peer.name)];
    const { discovery } = options;
    this.expectedNames = (discovery === null ? named : (discovery.founders ?? [])).toSorted();
    this.#isSearching = discovery !== null && discovery.seeds !== null;
  }

  /** The expected names for the hello. A node that is only joining lists just itself. */
  get saidNames(): readonly string[] {
    return this.expectedNames.length === 0
      ? [this.#owner.options.identity.name]
      : this.expectedNames;
  }

  get promise(): string | null {
    return this.#state?.promise ?? null;
  }

  get problem(): string | null {
    return this.genesis === null ? this.#problem : null;
  }

  /** Starts the bootstrap, unless the genesis is already known. Repeated calls share one result. */
  begin(): Promise<Genesis> {
    if (this.genesis !== null) {
      return Promise.resolve(this.genesis);
    }
    if (this.#waiter === null) {
      this.#waiter = Promise.withResolvers<Genesis>();
      // The node's address, which is part of its member record, is known only now.
      this.#state = new BootstrapState({
        self: this.#owner.member(),
        clusterToken: this.#owner.options.clusterToken,
        expectedNames: this.expectedNames,
      });
      for (const hello of this.#heard.splice(0)) {
        this.#take(hello);
      }
      this.proceed();
    }
    return this.#waiter.promise;
  }

  /** Whether this node has found an existing cluster that does not list it yet. */
  get isAsking(): boolean {
    return this.genesis === null && this.#isAsking;
  }

  /** Records a hello that was not refused. */
  observe(hello: Hello): void {
    if (this.genesis === null) this.#take(hello);
  }

  /** Reports a peer's refusal as the reason for waiting, unless another peer has accepted this node's join request. */
  refusedBy(peer: string, refusal: Refusal): void {
    if (this.genesis !== null || this.#state === null || this.#isAsking) return;
    const isOutsider = refusal.reason === "unknownMember" || refusal.reason === "replacedDisk";
    if (isOutsider || refusal.reason === "removed") {
      this.#report(`"${peer}" refuses this node: ${refusal.text}`, "warn");
    }
  }

  /**
   * Call it when the peer port is open. A sole founder needs no promise of another node, so after the loss of its disk only the calls
   * of the nodes that have joined it can keep it from founding a second cluster.
   */
  listen(): void {
    const { options, ports } = this.#owner;
    if (this.genesis !== null || this.expectedNames.join() !== options.identity.name) return;
    this.#isListening = true;
    this.#problem = "Checking that no existing cluster has this node's name.";
    this.#cancelListening = ports.clock.after(
      options.limits.reconnectDelayMaxMs * LISTEN_SHARE,
      () => {
        this.#isListening = false;
        this.proceed();
      },
    );
  }

  /** Takes the hello of a verified node that this one does not know and has refused. */
  calledBy({ name, genesis, members }: Hello): void {
    const self = this.#owner.options.identity.name;
    if (!this.#isListening || genesis === null || !members?.some((each) => each.name === self))
      return;
    this.#isClaimed = true;
    this.#report(
      `"${name}" says that "${self}" is a member of cluster ${genesis.clusterId}, so this node founds no other. ` +
        "To rejoin, set peers or seeds to its members, and restart this node.",
      "error",
    );
  }

  /** Called when every seed address has been tried once. */
  searched(): void {
    if (!this.#isSearching) return;
    this.#isSearching = false;
    this.proceed();
  }

  /** Makes the next bootstrap decision and carries it out. */
  proceed(): void {
    const state = this.#state;
    const isDone = this.genesis !== null || this.#persisting || this.#stopped;
    if (state === null || isDone || this.#isSearching) {
      return;
    }
    const promiseBefore = state.promise;
    const decision = state.decide();
    if (decision.kind === "form" && (this.#isListening || this.#isClaimed)) return;
    this.#isAsking = decision.kind === "ask";
    if (state.promise !== promiseBefore) {
      this.#owner.announceHello();
    }
    this.#carryOut(state, decision);
  }

  stop(): void {
    this.#stopped = true;
    this.#cancelListening();
    this.#waiter?.reject(
      new PeerError("stopped", "The node was stopped before its cluster was formed."),
    );
    // Avoids an unhandled rejection if the node stops before the caller of `begin` has awaited the promise.
    this.#waiter?.promise.catch(() => undefined);
  }

  #take(hello: Hello): void {
    const state = this.#state;
    if (state === null) {
      this.#heard = [...this.#heard.filter((each) => each.name !== hello.name), hello];
      return;
    }
    const { nodeId: id, name, peerAddress, clientAddress, promise, genesis, members } = hello;
    state.observe({ member: { id, name, peerAddress, clientAddress }, promise, genesis, members });
  }

  #carryOut(state: BootstrapState, decision: BootstrapDecision): void {
    const refusal = this.#owner.options.discovery?.foundingRefusal;
    switch (decision.kind) {
      case "form":
      case "adopt":
        this.#persist(decision.genesis, decision.kind);
        return;
      case "wait": {
        const { missing, unpromised } = decision;
        const names = missing.length > 0 ? missing : unpromised;
        this.#report(`Waiting for ${names.join(", ")} to form the cluster.`, "info");
        return;
      }
      case "seek":
        if (refusal === undefined) this.#report(this.#soughtText(), "info");
        else this.#report(refusal, "warn");
        return;
      case "ask":
        this.#report(
          `Asking to join cluster ${decision.clusterId}, which ` +
            (decision.registeredId === null
              ? `does not know "${this.#owner.options.identity.name}": ${this.#welcomeText()}`
              : `knows "${this.#owner.options.identity.name}" with another node ID ` +
                `(${decision.registeredId}): this node will replace it.`) +
            majorityText(decision),
          "info",
        );
        return;
      case "conflict":
        this.#report(
          `The peers belong to different clusters (${decision.clusterIds.join(", ")}): this node joins none. ` +
            "Check the addresses in peers and the cluster-token of each.",
          "error",
        );
        return;
      case "reset":
        this.#report(
          `"${decision.changedName}" has a new data directory: cluster bootstrap restarts.`,
          "warn",
        );
        state.reset();
        this.#owner.forgetLinks();
        return;
    }
  }

  #soughtText(): string {
    const names = this.expectedNames.join(", ");
    return names === ""
      ? "Looking for a cluster to join at the seeds."
      : `Looking for the cluster to join: ${names} form it, and ` +
          `"${this.#owner.options.identity.name}" is not one of them (expected-members).`;
  }

  /** Explains how a node with an unknown name can be accepted. */
  #welcomeText(): string {
    const hasToken = (this.#owner.options.discovery?.joinToken() ?? "") !== "";
    const way = hasToken ? "if they have its join-token" : "with member-join auto";
    const { name } = this.#owner.options.identity;
    return `its members accept it after \`ferrite member add ${name}\`, or ${way}.`;
  }

  #persist(genesis: Genesis, how: "form" | "adopt"): void {
    this.#persisting = true;
    this.#owner.options.persistGenesis(genesis).then(
      () => {
        this.#persisting = false;
        if (this.#stopped) {
          return;
        }
        this.genesis = genesis;
        this.#owner.ports.logger.info(
          { clusterId: genesis.clusterId, members: genesis.members.map((member) => member.name) },
          how === "form"
            ? "The cluster is formed"
            : "This node is a member of the cluster that the peers have formed",
        );
        this.#owner.formed(genesis);
        this.#owner.announceHello();
        this.#waiter?.resolve(genesis);
      },
      (error: unknown) => {
        // The bootstrap fails without a retry, because the genesis may or may not be on disk.
        this.#waiter?.reject(error instanceof Error ? error : new Error(String(error)));
      },
    );
  }

  #report(text: string, level: "info" | "warn" | "error"): void {
    this.#problem = text;
    const passed = this.#complaints.pass(text, this.#owner.ports.clock.nowMs());
    if (passed !== null) {
      this.#owner.ports.logger[level]({ suppressed: passed.suppressed }, text);
    }
  }
}

/** Explains that too few members have responded for a join to succeed. Empty if a majority has. */
function majorityText({ members, heard }: Pick<AskDecision, "members" | "heard">): string {
  if (heard.length > members.length / 2) return "";
  const names = heard.toSorted().join(", ");
  return (
    ` Only ${names} of its members ${members.join(", ")} have responded, and a majority has to ` +
    `agree. ${QUORUM_ADVICE}.`
  );
}
