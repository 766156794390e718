/** What only shows when the answers of all nodes lie side by side. Pure. */
import { error, good, warning, type CheckResult } from "@ferrite/node/checkup";
import { SETTINGS } from "@ferrite/node/config";
import { shellWord } from "../terminal/typed-command.ts";
import { LAG_ENTRIES_MAX } from "../status/cluster-report.ts";
import { clockChecks } from "./clock-checks.ts";
import { isReachedByOthers, type AnsweringMember, type ExaminedMember } from "./examined-node.ts";
import { linkChecks } from "./link-checks.ts";

export function clusterChecks(members: readonly ExaminedMember[]): readonly CheckResult[] {
  const answering = members.filter(
    (member): member is AnsweringMember => typeof member.answer !== "string",
  );
  return [
    ...silenceChecks(members, answering),
    quorumCheck(members, answering),
    ...leaderChecks(answering),
    ...linkChecks(answering),
    ...clockChecks(answering),
    versionCheck(answering),
    ...settingChecks(answering),
    ...alarmChecks(answering),
  ];
}

function silenceChecks(
  members: readonly ExaminedMember[],
  answering: readonly AnsweringMember[],
): readonly CheckResult[] {
  const check = "answer";
  return members.flatMap((member): CheckResult[] => {
    const { name, answer, startCommand } = member;
    if (typeof answer !== "string") return [];
    const symptom = `${name} does not answer: ${answer}`;
    if (!isReachedByOthers(member, answering)) {
      const cause = "it does not run, hangs, or the way to it is cut";
      return [error(check, { symptom, cause, command: startCommand })];
    }
    const cause =
      "the other nodes reach it: the address that it tells clients does not lead there from here";
    const command = `redis-cli config get client-announce   # on ${name}; clients of it need one that they can reach`;
    return [warning(check, { symptom, cause, command })];
  });
}

function quorumCheck(
  members: readonly ExaminedMember[],
  answering: readonly AnsweringMember[],
): CheckResult {
  const check = "quorum";
  const voters = members.filter((member) => !member.isLearner);
  const up = voters.filter(
    (member) => typeof member.answer !== "string" || isReachedByOthers(member, answering),
  );
  const majority = Math.floor(voters.length / 2) + 1;
  const spare = up.length - majority;
  const seen = `${up.length} of ${voters.length} voters are up, ${majority} are needed`;
  const silent = voters.find((member) => !up.includes(member));
  const command = silent?.startCommand ?? "ferrite member list";
  if (spare < 0) {
    const cause =
      "without a majority nothing can be agreed: writes are refused, and reads soon after";
    return error(check, { symptom: seen, cause, command });
  }
  if (voters.length === 1) return good(check, "one node, and nobody to take its place");
  if (spare > 0)
    return good(check, `${seen}: ${spare === 1 ? "one more" : `${spare} more`} may fail`);
  const cause = "with the next one that fails writes stop";
  if (silent !== undefined) return warning(check, { symptom: seen, cause, command });
  return warning(check, {
    symptom: `${seen}: with ${voters.length} voters none may fail`,
    cause: "an even number of voters survives no more failures than one less",
    command: oneMoreVoter(members),
  });
}

/** A learner, or a name of the members' kind that none of them has. */
export function oneMoreVoter(
  members: readonly Pick<ExaminedMember, "name" | "isLearner">[],
): string {
  const learner = members.find(({ isLearner }) => isLearner);
  if (learner !== undefined) return `ferrite member promote ${learner.name}`;
  const numbered = members.flatMap(({ name }) => {
    const match = /^(.*\D)(\d{1,9})$/.exec(name);
    return match === null ? [] : [{ kind: match[1], number: Number(match[2]) }];
  });
  const [highest = { kind: "node", number: members.length }] = numbered.toSorted(
    (a, b) => b.number - a.number,
  );
  const next = `${highest.kind}${highest.number + 1}`;
  return `ferrite member add ${next}   # then start ${next}`;
}

function leaderChecks(answering: readonly AnsweringMember[]): readonly CheckResult[] {
  const check = "leader";
  const furthest = Math.max(...answering.map(({ answer }) => answer.status.commitIndex));
  const found = answering.flatMap(({ name, answer: { status } }): CheckResult[] => {
    const lag = furthest - status.appliedIndex;
    if (status.leaderId === null || status.writeRefusal !== null) {
      const reason = status.writeRefusal ?? "it knows no leader";
      return [
        error(check, {
          symptom: `writes through ${name} are refused: ${reason}`,
          cause:
            status.leaderId === null
              ? "it is cut off from a majority, or there is an election"
              : "the error says which",
          command: "ferrite status",
        }),
      ];
    }
    if (lag <= LAG_ENTRIES_MAX) return [];
    const symptom = `${name} is ${lag} entries behind`;
    const cause = "it was away, or its disk or processor does not keep up";
    return [
      warning(check, { symptom, cause, command: "ferrite status   # again: LAG has to shrink" }),
    ];
  });
  if (found.length > 0) return found;
  const leader = answering.find(({ answer }) => answer.status.role === "leader");
  return [good(check, `${leader?.name ?? "a node"} leads, and all take writes`)];
}

function versionCheck(answering: readonly AnsweringMember[]): CheckResult {
  const check = "versions";
  const membership = answering.find(({ answer }) => answer.membership !== null)?.answer.membership;
  const members = membership?.members ?? [];
  const versions = [...new Set(members.flatMap(({ version }) => version ?? []))].toSorted();
  const levels = members.flatMap(({ featureLevel }) => featureLevel ?? []);
  const level = membership?.featureLevel ?? null;
  if (versions.length > 1) {
    const symptom = `${versions.join(" and ")} run side by side`;
    const cause = "an upgrade is not finished; what the newer one adds waits for the last node";
    const command = "ferrite member list   # VERSION: exchange the older ones, the leader last";
    return warning(check, { symptom, cause, command });
  }
  if (level !== null && levels.length > 0 && Math.min(...levels) > level) {
    const symptom = `the cluster works at feature level ${level}, its nodes know ${Math.min(...levels)}`;
    const cause = "it is raised by itself once all members are connected";
    return warning(check, { symptom, cause, command: "ferrite member list" });
  }
  return good(
    check,
    `all nodes run ${versions[0] ?? "the same version"}, feature level ${level ?? "unknown"}`,
  );
}

function settingChecks(answering: readonly AnsweringMember[]): readonly CheckResult[] {
  const check = "settings-alike";
  const said = answering.filter(({ answer }) => answer.settings !== null);
  const names = new Set(said.flatMap(({ answer }) => [...(answer.settings?.keys() ?? [])]));
  const found = [...names].flatMap((name): CheckResult[] => {
    const values = said.map(({ answer }) => answer.settings?.get(name) ?? "");
    if (new Set(values).size <= 1) return [];
    const list = said.map(
      (member, at) => `${member.name}: ${values[at] === "" ? '""' : values[at]}`,
    );
    return [
      warning(check, {
        symptom: `${name} differs (${list.join(", ")})`,
        cause: "what clients meet depends on the node they ask, or on who leads",
        command: alikeCommand(name, values, said),
      }),
    ];
  });
  if (found.length > 0 || said.length < 2) return found;
  return [good(check, "what should be set alike is")];
}

/**
 * How those that differ get the first one's value. Where it is a choice between yes and no it is yes, which protects: nobody is
 * told to open a node, or to leave encryption, which has no way back.
 */
function alikeCommand(
  name: string,
  values: readonly string[],
  said: readonly AnsweringMember[],
): string {
  const wanted = values.includes("yes") ? "yes" : (values[0] ?? "");
  const others = said.flatMap((member, at) => (values[at] === wanted ? [] : [member.name]));
  const where = others.join(", ");
  const value = wanted === "" ? "''" : shellWord(wanted);
  const isLive = Object.values(SETTINGS).some((each) => each.name === name && each.live === true);
  return isLive
    ? `redis-cli config set ${name} ${value}   # on ${where}, and in the settings there`
    : `echo ${shellWord(`${name} ${wanted}`)} >> /etc/ferrite/ferrite.conf   # on ${where}: then restart one after the other`;
}

/** The cluster remembers what it has found wrong with its members. */
function alarmChecks(answering: readonly AnsweringMember[]): readonly CheckResult[] {
  const membership = answering.find(({ answer }) => answer.membership !== null)?.answer.membership;
  return (membership?.alarms ?? []).map(({ kind, nodeId, text }) => {
    const name = membership?.members.find(({ id }) => id === nodeId)?.name ?? "the cluster";
    return error("alarms", {
      symptom: `${name}: ${kind}: ${text}`,
      cause: "the members have agreed on that",
      command: "redis-cli ferrite.state check   # compares the data of all members anew",
    });
  });
}
