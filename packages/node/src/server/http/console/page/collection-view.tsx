/** A page of a collection's elements, and the summary of a sketch. */
import { nameText, valueText } from "./bytes-text.ts";
import { confirm } from "./confirmation.tsx";
import {
  cutOf,
  itemsOf,
  numberOf,
  pairsOf,
  QUIETLY,
  Reader,
  textOf,
  WHOLE_VALUE,
} from "./data-api.ts";
import type { Command, Options, Reply } from "./data-api.ts";
import { Button, Table } from "./elements.tsx";
import { bytes, whole } from "./formats.ts";
import { NodeError } from "./node-api.ts";
import { Footer, type OpenKey } from "./open-key.tsx";
import { PAGE_ELEMENTS, type Collection, type Summary } from "./value-types.ts";

/** A cell shows this much of an element. */
const CELL_CHARACTERS_MAX = 300;
const CHANGED = "This key has changed since it was loaded. Reload it.";

export async function collectionView(open: OpenKey, type: Collection) {
  const { key, reader, positions, attempt } = open;
  const at = positions.at(-1) ?? type.first;
  const { rows, next } = await readRows(open, type, type.page(key, at), at, {});
  const { add } = type;
  const changes = [
    type.remove(key, "0")[0],
    type.write?.(key, "0", "0"),
    add?.command(
      key,
      add.fields.map(() => "0"),
    ),
  ];
  const options = { ...QUIETLY, dry_run: changes.map((change) => change ?? ["DEL", key]) };
  const { replies, denials } = await reader.inspect([[type.length, key]], options);
  const [mayRemove, mayWrite, mayAdd] = changes.map(
    (change, index) => change && denials[index] === null,
  );
  const cells = rows.map((row, index) => {
    const [id, value] = row;
    const texts = row.map((cell, column) => cellText(cell, type.columns[column], column === 0));
    const isCut = texts.map(
      (text, column) => text.length > CELL_CHARACTERS_MAX || cutOf(row[column]) > 0,
    );
    const button = (label: string, action: () => Promise<void>) => (
      <Button label={label} onClick={() => attempt(action)} />
    );
    return [
      ...texts.map((text, column) => (
        <bdi class="data">
          {text.slice(0, CELL_CHARACTERS_MAX)}
          {isCut[column] && <small> … (truncated)</small>}
        </bdi>
      )),
      <span class="actions">
        {isCut.includes(true) &&
          button("View", () => viewElement(open, type, { id: textOf(id), at, index }, id))}
        {/* A truncated name would identify another element. */}
        {typeof id === "string" &&
          mayWrite &&
          button("Edit", () => editElement(open, type, id, value))}
        {typeof id === "string" &&
          mayRemove &&
          button("Delete", () => deleteElement(open, type, id, value))}
      </span>,
    ];
  });
  const length = numberOf(replies[0]);
  const note = `${whole.format(rows.length)}${length === null ? "" : ` of ${whole.format(length)}`} shown`;
  return (
    <>
      <div class="scrolling">
        <Table
          label="Elements"
          columns={[...type.columns, ""]}
          rows={cells}
          empty="This page has no elements."
        />
      </div>
      <Footer open={open} note={note} next={next}>
        {add && mayAdd && <Button label="Add" onClick={() => addElement(open, add)} />}
      </Footer>
    </>
  );
}

export async function summaryView({ key, reader }: OpenKey, [columns, name, ...options]: Summary) {
  const reply = await reader.read([name, key, ...options]);
  const pairs =
    name === "TDIGEST.QUANTILE"
      ? itemsOf(reply).map((value, at) => [options[at], value])
      : pairsOf(reply);
  const rows = pairs
    .slice(0, PAGE_ELEMENTS)
    .map((pair) => pair.map((cell) => <bdi class="data">{marked(cell, nameText)}</bdi>));
  return (
    <div>
      <Table label={name} columns={columns} rows={rows} empty="There are no items." />
      {pairs.length > rows.length && <p class="note">The first {rows.length}.</p>}
    </div>
  );
}

async function readRows(
  { key, reader }: OpenKey,
  type: Collection,
  command: Command,
  at: string,
  options: Options,
) {
  const reply = await reader.read(command, options);
  if (isMissingElements(reply))
    throw new NodeError(400, "These elements are too large to show. Read them with a command.");
  const page = type.rows(reply, at);
  if (type.moreCells === undefined) return page;
  const commands = page.rows.map(([id]) => type.moreCells!(key, textOf(id)));
  const { replies } = await reader.inspect(commands.flat(), { ...options, ...QUIETLY });
  for (const [index, row] of page.rows.entries())
    row.push(...replies.splice(0, commands[index].length));
  return page;
}

/** Whether the limit on a reply's size has dropped elements, which paging would then skip. */
function isMissingElements(reply: Reply): boolean {
  if (Array.isArray(reply)) return reply.some(isMissingElements);
  return reply instanceof Object && "start" in reply && Array.isArray(reply.start);
}

/** Says how much of a string the node has omitted. */
function marked(reply: Reply, format = (value: string) => valueText(value).text): string {
  const cut = cutOf(reply);
  return `${format(textOf(reply))}${cut === 0 ? "" : ` … (${bytes(cut)} more)`}`;
}

function cellText(reply: Reply, column: string, isName: boolean, digits = 4): string {
  if (column === "Fields")
    return pairsOf(reply)
      .map(([name, value]) => `${marked(name, nameText)}: ${marked(value)}`)
      .join("\n");
  if (column === "Vector")
    return itemsOf(reply)
      .map((item) => Number(Number(item).toPrecision(digits)))
      .join(", ");
  return marked(reply, isName ? nameText : undefined);
}

/** Whether a string can be the one that a row shows, perhaps truncated. */
function isListed(reply: Reply, listed: Reply): boolean {
  const length = (each: Reply) => textOf(each).length + cutOf(each);
  return (
    (reply === null) === (listed === null) &&
    length(reply) === length(listed) &&
    textOf(reply).startsWith(textOf(listed))
  );
}

async function viewElement(
  open: OpenKey,
  type: Collection,
  row: Parameters<Collection["find"]>[1],
  id: Reply,
) {
  const again = { ...open, reader: new Reader(open.target) };
  const at = type.isIndexed ? row.id : row.at;
  const { rows } = await readRows(again, type, type.find(open.key, row), at, WHOLE_VALUE);
  const cells = rows.find(([each]) => isListed(each, id));
  if (cells === undefined) throw new NodeError(409, CHANGED);
  const fields = type.columns.map((label, column) => {
    const text = cellText(cells[column], label, column === 0, 9);
    return { label, text, rows: text.length > CELL_CHARACTERS_MAX ? 12 : 2 };
  });
  confirm({ title: "View the element", names: [open.key], fields });
}

/** Reads an element again, because its row may show only its beginning. */
async function readElement({ key, target }: OpenKey, type: Collection, id: string) {
  const reader = new Reader(target);
  const command = type.read!(key, id);
  return { command, reply: await reader.read(command, WHOLE_VALUE), seen: reader.seen };
}

async function editElement(open: OpenKey, type: Collection, id: string, listed: Reply) {
  const { command, reply } = await readElement(open, type, id);
  if (type.isIndexed ? !isListed(reply, listed) : reply === null && listed !== null)
    throw new NodeError(409, CHANGED);
  if (cutOf(reply) > 0) throw new NodeError(400, "This element is too large to edit here.");
  const label = type.columns[1];
  const run = ([next]: string[]) =>
    open.change([type.write!(open.key, id, next)], { unchanged: { command, reply } });
  confirm({
    title: `Edit the ${label.toLowerCase()}`,
    names: [open.key, id],
    fields: [{ label, ...valueText(textOf(reply)), rows: label === "Score" ? 1 : 8 }],
    action: { label: "Save", run },
  });
}

async function deleteElement(open: OpenKey, type: Collection, id: string, listed: Reply) {
  // Members of sets and entries of streams have no part that can change.
  const now = type.read && (await readElement(open, type, id));
  if (now && !isListed(now.reply, listed)) throw new NodeError(409, CHANGED);
  const run = () => open.change(type.remove(open.key, id), { seen: now?.seen ?? [] });
  const name = type.isIndexed ? `${id}: ${textOf(listed).slice(0, CELL_CHARACTERS_MAX)}` : id;
  confirm({
    title: "Delete this element?",
    names: [open.key, name],
    action: { label: "Delete", run },
  });
}

function addElement(
  { key, exists, change }: OpenKey,
  { fields, command }: NonNullable<Collection["add"]>,
) {
  const run = async (values: string[]) => {
    // Without the condition, the command would create an expired key again, without its expiry.
    if ((await change([command(key, values)], { seen: exists })) === "0")
      throw new NodeError(
        409,
        `This ${fields[0].toLowerCase()} exists already; nothing was saved.`,
      );
  };
  confirm({
    title: "Add an element",
    names: [key],
    fields: fields.map((label) => ({ label })),
    action: { label: "Add", run },
  });
}
