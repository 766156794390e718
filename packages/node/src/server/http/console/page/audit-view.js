import { element, table } from "./elements.js";
import { time } from "./formats.js";

/** @typedef {{ seq: number, ts: string, severity: string, action: string, outcome: string, user: string | null, client: { addr?: string, name?: string } | null, command: string | null, keys: readonly string[] | null, reason: string | null, count: number }} AuditRecord */

const COLUMNS = [{ title: "Time" }, { title: "Action" }, { title: "User" }, { title: "Outcome" }];

/**
 * @param {{ records: readonly AuditRecord[] }} answer
 * @returns {HTMLElement}
 */
export function auditView({ records }) {
  const rows = records.map((record) => [
    element("time", { datetime: record.ts }, time.format(new Date(record.ts))),
    whatOf(record),
    whoOf(record),
    outcomeOf(record),
  ]);
  return table({
    label: "Latest audit records",
    columns: COLUMNS,
    rows,
    empty: "There are no audit records.",
  });
}

/** @param {AuditRecord} record */
function whatOf({ action, command, keys, count }) {
  const details = [command?.replace("|", " "), ...(keys ?? [])].filter(Boolean).join(" ");
  const times = count > 1 ? `, ${count} times` : "";
  return element("span", {}, action, details === "" ? null : element("code", {}, details), times);
}

/** @param {AuditRecord} record */
function whoOf({ user, client }) {
  const who = user ?? client?.name;
  if (client === null) return who || "the node";
  return element(
    "span",
    {},
    who || element("em", {}, "not logged in"),
    " ",
    element("small", {}, client.addr ?? ""),
  );
}

/** @param {AuditRecord} record */
function outcomeOf({ outcome, reason }) {
  if (outcome === "success") return "done";
  return element(
    "span",
    { class: "state doubtful" },
    `refused${reason === null ? "" : `: ${reason}`}`,
  );
}
