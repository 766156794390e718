/** One key: its facts, a page of its value, and the changes that the user may make. */
import { useState } from "preact/hooks";
import { bytesOf, isJson, jsonText, nameText, valueText } from "./bytes-text.ts";
import { collectionView, summaryView } from "./collection-view.tsx";
import { confirm } from "./confirmation.tsx";
import {
  cutOf,
  edit,
  errorOf,
  numberOf,
  QUIETLY,
  Reader,
  textOf,
  VALUE_BYTES_MAX,
  WHOLE_VALUE,
} from "./data-api.ts";
import { Button, Form, Problem, VERBATIM } from "./elements.tsx";
import { age, bytes, clock, whole } from "./formats.ts";
import { factCommands, factsOf, type Facts } from "./key-scan.ts";
import { Result, useAction, useLoad } from "./loading.tsx";
import { NodeError, nodeError } from "./node-api.ts";
import { Footer, type OpenKey } from "./open-key.tsx";
import { typeLabel, TYPES } from "./value-types.ts";

export function KeyView(props: { database: number; name: string; onRead: (facts: Facts) => void }) {
  const { database, name: key, onRead } = props;
  const target = { database, key };
  const [positions, setPositions] = useState<string[]>([]);
  const { error, run: attempt } = useAction();
  const change: OpenKey["change"] = (commands, conditions) =>
    edit(target, commands, conditions).finally(reload);
  const load = useLoad(
    async (signal) => {
      const options = {
        ...QUIETLY,
        dry_run: [
          ["DEL", key],
          ["PEXPIRE", key, "1"],
        ],
      };
      const reader = new Reader(target);
      // The key is read before its facts, so that a change between the two counts as a conflict.
      await reader.inspect([["TYPE", key]], QUIETLY);
      const exists = [...reader.seen];
      await reader.inspect([["PEXPIRETIME", key]], { ...QUIETLY, watch: true });
      const { replies, denials } = await new Reader(target).inspect(factCommands(key), options);
      const facts = factsOf(replies);
      if (!signal.aborted) onRead(facts);
      const open = { key, target, reader, exists, positions, setPositions, change, attempt };
      const [mayDelete, mayExpire] = denials.map(
        (denial) => denial === null && facts.type !== "none",
      );
      const value = await valueView(open, facts).catch((thrown: unknown) => {
        if (nodeError(thrown).status !== 400) throw thrown;
        return <Problem text={nodeError(thrown).message} />;
      });
      return { open, facts, mayDelete, mayExpire, value, atMs: Date.now() };
    },
    [positions],
  );
  function reload(): void {
    attempt(async () => load.reload());
  }
  const shown = load.last?.value;
  // Until the key is read again, the user's own edit would count as a conflict.
  const isStale = load.isLoading;
  return (
    <article aria-label="Selected key">
      <h2 class="data subject">{nameText(key)}</h2>
      <p class="note facts">{shown && factsText(shown.facts, shown.atMs)}</p>
      <div class="actions">
        <Button label="Reload" onClick={reload} />
        {shown?.mayExpire && (
          <Button
            label="Set expiry"
            disabled={isStale}
            onClick={() => setExpiry(shown.open, shown.facts, shown.atMs)}
          />
        )}
        {shown?.mayDelete && (
          <Button label="Delete key" disabled={isStale} onClick={() => deleteKey(shown.open)} />
        )}
      </div>
      <Problem text={error?.message} />
      <Result of={load}>{({ value }) => value}</Result>
    </article>
  );
}

function factsText({ type, ttlMs, memory, tier }: Facts, atMs: number): string {
  if (type === "none") return "This key does not exist.";
  const facts = [
    typeLabel(type),
    memory !== null && `${bytes(memory)} in memory`,
    ttlMs !== null && (ttlMs < 0 ? "no expiry" : `expires in ${age(Math.ceil(ttlMs / 1000))}`),
    tier === "cold" ? "cold (on disk)" : tier,
    `read at ${clock(atMs)}`,
  ];
  return facts.filter(Boolean).join(" · ");
}

function setExpiry({ key, reader, change }: OpenKey, { ttlMs }: Facts, atMs: number): void {
  const leftMs = ttlMs === null || ttlMs < 0 ? null : atMs + ttlMs - Date.now();
  const text = leftMs === null ? "" : String(Math.max(1, Math.ceil(leftMs / 1000)));
  const run = async ([value]: string[], isForced: boolean) => {
    const seconds = value.trim();
    // Counting the same number from now would extend the expiry.
    if (seconds === text && ttlMs !== null) return;
    if (!/^(?:[1-9]\d{0,11})?$/.test(seconds))
      throw new NodeError(400, "Enter a whole number of seconds, at least 1.");
    const command = seconds === "" ? ["PERSIST", key] : ["PEXPIRE", key, `${seconds}000`];
    await change([command], isForced ? {} : reader.untouched);
  };
  const fields = [{ label: "Seconds from now, or nothing for no expiry", text, rows: 1 }];
  confirm({
    title: "Set the expiry",
    names: [key],
    fields,
    action: { label: "Save", run, canForce: true },
  });
}

function deleteKey({ key, reader, change }: OpenKey): void {
  const run = (_: string[], isForced: boolean) =>
    change([["DEL", key]], isForced ? {} : reader.untouched);
  const action = { label: "Delete", run, canForce: true };
  confirm({ title: "Delete this key?", names: [key], note: "This cannot be undone.", action });
}

async function valueView(open: OpenKey, facts: Facts) {
  // Unlike the commands for the facts, this one leaves a record if it is denied.
  const type = facts.type ?? textOf(await new Reader(open.target).read(["TYPE", open.key]));
  if (type === "string") return await stringView(open);
  if (type === "ReJSON-RL") return await jsonView(open, facts);
  const { collection, summaries = [] } = TYPES[type] ?? {};
  const elements = collection && collectionView(open, collection);
  return await Promise.all([elements, ...summaries.map((each) => summaryView(open, each))]);
}

async function stringView(open: OpenKey) {
  const { key, reader, positions, change } = open;
  const from = Number(positions.at(-1) ?? 0);
  const to = String(from + VALUE_BYTES_MAX);
  // The extra byte tells whether the value continues.
  const reply = await reader.read(["GETRANGE", key, String(from), to], WHOLE_VALUE);
  const value = textOf(reply);
  const write = (next: string, old: string) => [["SET", key, next, "IFEQ", old, "KEEPTTL"]];
  const { replies, denials } = await reader.inspect([["STRLEN", key]], {
    ...QUIETLY,
    dry_run: write("", ""),
  });
  const isWhole = from === 0 && value === reply;
  const shown = valueText(value);
  const action = { label: "Save", run: ([next]: string[]) => change(write(next, value), {}) };
  const fields = [{ label: "Value", ...shown, rows: 12 }];
  const length = numberOf(replies[0]);
  const total = length === null ? "" : ` of ${whole.format(length)}`;
  const note = isWhole
    ? `${whole.format(value.length)} bytes${shown.isEscaped ? ", shown with \\xHH escapes" : ""}`
    : `Bytes ${whole.format(from + 1)} to ${whole.format(from + value.length)}${total}; too large to edit here`;
  return (
    <>
      <Text text={isWhole && isJson(value) ? jsonText(value) : shown.text} />
      <Footer open={open} note={note} next={value === reply ? null : to}>
        {isWhole && denials[0] === null && (
          <Button
            label="Edit"
            onClick={() => confirm({ title: "Edit the value", names: [key], fields, action })}
          />
        )}
      </Footer>
    </>
  );
}

/** The position of a JSON document is the path that the user has asked for. */
async function jsonView(open: OpenKey, { memory, tier }: Facts) {
  const { key, reader, positions, setPositions, change } = open;
  const form = (
    <Form onSubmit={(field) => setPositions([field("path").trim()])}>
      <input
        {...VERBATIM}
        name="path"
        class="data"
        aria-label="JSON path"
        placeholder="Path, such as $.items[0:10]"
      />
      <button>Show</button>
    </Form>
  );
  // The node has to read the whole document for any part of it. The memory of a cold one does not tell its size.
  if (positions.length === 0 && (tier === "cold" || (memory ?? 0) > 2 * VALUE_BYTES_MAX)) {
    const reason = `This document is ${tier === "cold" ? "on disk" : "large"}, so it is read only on request.`;
    return [form, <p class="note">{reason} Without a path, its beginning is shown.</p>];
  }
  const path = positions[0] || ".";
  const command = ["JSON.GET", key, bytesOf(path)];
  const write = (next: string) => [["JSON.SET", key, "$", next]];
  const {
    replies: [reply],
    denials,
  } = await reader.inspect([command], { ...WHOLE_VALUE, dry_run: write("0") });
  if (errorOf(reply) !== null) return [form, <Problem text={errorOf(reply)!} />];
  const { length } = textOf(reply);
  const text = jsonText(textOf(reply));
  const run = ([next]: string[]) => change(write(next), { unchanged: { command, reply } });
  const fields = [{ label: "JSON", text, rows: 16 }];
  const onEdit = () =>
    confirm({ title: "Edit the document", names: [key], fields, action: { label: "Save", run } });
  const cut = cutOf(reply);
  const note =
    cut === 0
      ? `${whole.format(length)} bytes`
      : `The first ${bytes(length)} of ${bytes(length + cut)}; too large to edit here`;
  return [
    form,
    <Text text={text} />,
    <Footer open={{ ...open, positions: [] }} note={note} next={null}>
      {cut === 0 && path === "." && denials[0] === null && <Button label="Edit" onClick={onEdit} />}
    </Footer>,
  ];
}

function Text({ text }: { text: string }) {
  return (
    <pre class="scrolling data" tabIndex={0} aria-label="Value" role="group">
      {text}
    </pre>
  );
}
