/** Passes the events of the nodes in a random run to its invariants, workloads and faults. */
import { Violation } from "../invariants/observer.ts";
import type { CacheClients } from "./answers/answer-clients.ts";
import type { AtRestPart } from "./at-rest/at-rest-part.ts";
import type { Faults } from "./faults/faults.ts";
import type { MembershipPart } from "./membership/membership-part.ts";
import type { ReadLevels } from "./read-levels.ts";
import type { SimNodeEvents } from "./sim-node-options.ts";
import type { SimNode } from "./sim-node.ts";
import type { Tracer } from "./tracer.ts";
import type { UsersPart } from "./users-part.ts";
import type { Watch } from "./watch.ts";

interface Listeners {
  readonly faults: Faults;
  readonly users: UsersPart;
  readonly answers: CacheClients;
  readonly levels: ReadLevels;
  readonly atRest: AtRestPart;
  readonly membership: MembershipPart;
}

/** The listeners are created after the nodes, so `find` is first called when a node starts. */
export function nodeEvents(
  watch: Watch,
  tracer: Tracer,
  problem: (sentence: string) => void,
  find: () => Listeners,
): SimNodeEvents {
  let found: Listeners | undefined;
  const parts = (): Listeners => (found ??= find());
  const failed = (node: SimNode, error: Error): void => {
    if (error instanceof Violation) throw error;
    // This also catches a planted defect whose corruption a node detects in its own files.
    problem(`${node.member.name} stopped: ${error.stack ?? error.message}`);
  };
  return {
    touched: (node) => {
      watch.touched(node);
      parts().answers.touched(node);
    },
    logWritten: (node, entries, marks) => {
      const facts = node.facts();
      if (facts !== null)
        watch.each((invariant) => invariant.logWritten?.(facts, node.mirror, entries, marks));
    },
    becameLeader: (node) => {
      watch.each((invariant) => invariant.becameLeader?.(node.facts()!, node.mirror));
      parts().levels.elected(node);
      parts().faults.elected(node);
    },
    applied: (node, index, mark) => {
      tracer.applied(node.member, index, mark.sum);
      const facts = node.facts();
      if (facts === null) return;
      watch.each((invariant) => invariant.applied?.(facts, index, mark));
      parts().users.applied(node, index);
    },
    usersChanged: (change, index) => parts().users.changed(change, index),
    restarted: (node) => watch.each((invariant) => invariant.restarted?.(node.facts()!)),
    trace: (line) => tracer.line(line),
    failed,
    diskFailed: (node, error) => tracer.line(`${node.label} disk: ${error.message}`),
    ended: (node) => parts().faults.ended(node),
    identityChanged: (node) => {
      tracer.line(`${node.label} is ${node.member.id}`);
      parts().atRest.equip(node);
    },
    givenUp: (node, error) => {
      tracer.line(`${node.label} does not start: ${error.message}`);
      if (!parts().faults.givenUp(node)) failed(node, error);
    },
    olderCopyFound: (node) => parts().faults.olderCopyFound(node),
    evicted: () => parts().faults.count("keys evicted"),
    leaseSuspended: () => parts().faults.count("lease holder suspended"),
    readsLog: (purpose) => parts().faults.count(`log read again ${purpose}`),
    repaired: (node, what) => {
      tracer.line(`${node.label}: ${what}`);
      parts().faults.count(what);
    },
    changeEnded: (_node, change) => parts().membership.changeEnded(change),
    removed: (node) => parts().membership.removed(node),
  };
}
