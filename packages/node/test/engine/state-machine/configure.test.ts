import { EntryKind } from "@ferrite/raft";
import { expect, it } from "vitest";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import {
  BatchBuilder,
  BatchKind,
  NODE_ACTOR_ID,
  stamp,
  uuidBytes,
} from "../../../src/engine/state-machine/batch.ts";
import {
  encodeUsersWrite,
  type UsersProposal,
} from "../../../src/engine/state-machine/internal-writes.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";

const NODE = "00000000-0000-4000-8000-000000000001";

/** Applies a record with an outdated revision of the users, so that apply checks the permission. */
function apply(
  machine: StateMachine,
  proposal: UsersProposal,
  userId: number = NODE_ACTOR_ID,
): void {
  const index = machine.appliedIndex + 1;
  const record = encodeUsersWrite(proposal);
  const builder = new BatchBuilder(BatchKind.Commands);
  builder.add(record, 0, record.length, userId);
  const data = builder.seal({
    nodeBytes: uuidBytes(NODE),
    incarnation: 1,
    sequence: index,
    aclRevision: 0,
  });
  stamp(data, { timeMs: 1000, seed: 1 });
  const ignore = (): undefined => undefined;
  machine.apply(
    { index, term: 1, kind: EntryKind.Normal, data },
    {
      commandThrew: (name) => expect.fail(name),
      expired: ignore,
      usersChanged: ignore,
      membersChanged: ignore,
      batch: () => null,
    },
  );
}

it("a CONFIG SET of users and settings is applied completely or not at all, by the permission for CONFIG SET alone", () => {
  const commands = createCommandTable();
  const configuration = { voters: [NODE], votersOutgoing: [], learners: [], learnersNext: [] };
  const machine = new StateMachine({
    commands,
    sha1,
    hashSeed: 1,
    configuration,
    members: [],
    access: accessPorts(commands),
  });
  const configure = (
    bobsRule: string,
    workLimit: string,
    policy: string,
    defaultRule: string,
  ): unknown[] => {
    apply(machine, { kind: "set", name: "bob", rules: ["on", bobsRule] });
    const { users, settings } = machine;
    const alongWith = [
      ["settings.change", "request-work-limit", workLimit],
      ["acl.policy", policy, "config", "config|set"],
    ];
    apply(
      machine,
      { kind: "set", name: "default", rules: [defaultRule], alongWith },
      users.get("bob")!.id,
    );
    return [
      settings.current.workMsMax,
      users.knownCommands?.policy,
      users.get("default")!.isEnabled,
    ];
  };
  expect(configure("+config", "7", "deny", "off")).toEqual([7, "deny", false]);
  expect(configure("-config", "8", "allow", "on")).toEqual([7, "deny", false]);
});
