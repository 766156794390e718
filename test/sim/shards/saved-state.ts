/** A copy of a state machine, as a backup holds it, and the start of a new cluster from it. */
import type { StateMachine } from "@ferrite/node/simulation";

export interface SavedState {
  readonly header: ReturnType<StateMachine["header"]>;
  /** Alternating keys and values. */
  readonly pairs: readonly Buffer[];
  /** All key names, including those that a slot move hides from clients, for the checks. */
  readonly keys: ReadonlySet<string>;
}

export function saveState(machine: StateMachine): SavedState {
  const { keyspace, timeMs } = machine;
  const keys = new Set<string>();
  const pairs: Buffer[] = [];
  keyspace.forEach(timeMs, (ref) => {
    const keyStart = keyspace.keyStart(ref);
    const valueStart = keyspace.valueStart(ref);
    const key = Buffer.from(
      keyspace.keyBuffer(ref).subarray(keyStart, keyStart + keyspace.keyLength(ref)),
    );
    keys.add(key.toString("latin1"));
    pairs.push(
      key,
      Buffer.from(
        keyspace.valueBuffer(ref).subarray(valueStart, valueStart + keyspace.valueLength(ref)),
      ),
    );
  });
  return { header: structuredClone(machine.header()), pairs, keys };
}

/** The state holds only strings without an expiry, so the keys are simply set again. */
export function loadSavedState(
  machine: StateMachine,
  { header, pairs }: SavedState,
  at: Parameters<StateMachine["restoreHeader"]>[1],
): void {
  const whole = (buffer: Buffer) => ({ buffer, start: 0, end: buffer.length });
  for (let index = 0; index < pairs.length; index += 2) {
    machine.keyspace.makeRoom();
    machine.keyspace.setString(whole(pairs[index]), whole(pairs[index + 1]), {
      expireAtMs: 0,
      nowMs: 0,
    });
  }
  machine.restoreHeader(header, at);
}

/** As `ferrite recover` and `ferrite restore` do, this keeps the data and the feature level, but no member and no session. */
export function foundCluster(machine: StateMachine, saved: SavedState): void {
  const { waiting: _waiting, members, ...kept } = saved.header;
  const { level, levelVersion } = members!;
  const founders = { ...machine.header().members!, level, levelVersion };
  const header = { ...kept, sessions: [], anchors: [], members: founders };
  loadSavedState(
    machine,
    { ...saved, header },
    { index: 0, term: 0, configuration: machine.configuration },
  );
}
