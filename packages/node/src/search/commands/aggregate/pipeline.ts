/**
 * Runs the steps of a plan. Rows stream through APPLY and FILTER into the next collector, a step that needs all its
 * input (GROUPBY, SORTBY, LIMIT). In a sharded cluster, each shard runs the steps up to the first collector and saves
 * its state, and the client's node merges those states and runs the rest.
 */
import { Buffer } from "node:buffer";
import type { Plan } from "../../../engine/search/aggregate/plan.ts";
import type { KeyContext } from "../../../engine/commands/command.ts";
import { WALK_NS } from "../../../engine/commands/costs.ts";
import type { ScannedDocument } from "../../../engine/commands/views/document-search-view.ts";
import { chargeSent, Groups, Page, type Collector } from "./collectors.ts";
import { DocumentLoader } from "./document-loader.ts";
import { compile, isTrue } from "./expressions.ts";
import { Meter } from "./meter.ts";
import {
  bytesOf,
  bytesOfAll,
  isList,
  numberText,
  restoredRow,
  savedRow,
  sentList,
  sentNumber,
  type Row,
  type Value,
} from "./values.ts";

const ROW_NS = 400;
const STEP_NS = 50;
const NUMBER_TEXT_NS = 2000;
/** The costs of parsing and compiling one byte of an expression. */
const EXPRESSION_BYTE_NS = 1000;
const EXPRESSION_BYTE_BYTES = 384;

interface Stage {
  /** Each returns false to drop the row. */
  readonly transforms: readonly ((row: Row) => boolean)[];
  readonly collector: Collector;
}

export interface PipelineResult {
  /** The number of matches, or of the last groups, minus the rows that a later FILTER dropped. */
  readonly total: number;
  readonly rows: readonly Row[];
}

/** Every method may throw `SearchError`, `JsonError`, `OverBudget` or `AWAITED_VALUES`. */
export class Pipeline {
  readonly meter: Meter;
  readonly #context: KeyContext;
  readonly #plan: Plan;
  readonly #stages: Stage[] = [];
  readonly #early: DocumentLoader;
  readonly #late: DocumentLoader;
  #total = 0;

  constructor(context: KeyContext, plan: Plan) {
    const meter = new Meter(context.budget);
    meter.work(plan.expressionBytes * EXPRESSION_BYTE_NS);
    meter.hold(plan.expressionBytes * EXPRESSION_BYTE_BYTES);
    this.meter = meter;
    this.#context = context;
    this.#plan = plan;
    this.#early = new DocumentLoader(context, meter, plan.earlyLoads, "early");
    this.#late = new DocumentLoader(context, meter, plan.lateLoads, "late");
    let transforms: ((row: Row) => boolean)[] = [];
    for (const step of plan.steps) {
      if (step.kind === "group" || step.kind === "page") {
        const collector = step.kind === "group" ? new Groups(step, meter) : new Page(step, meter);
        this.#stages.push({ transforms, collector });
        transforms = [];
        continue;
      }
      const evaluate = compile(step.expression, meter);
      transforms.push((row) => {
        if (step.kind === "filter") return isTrue(evaluate(row));
        row.values[step.slot] = evaluate(row);
        return true;
      });
    }
    if (transforms.length > 0 || this.#stages.length === 0) {
      const collector = new Page({ keys: [], offset: 0, count: Infinity }, meter);
      this.#stages.push({ transforms, collector });
    }
  }

  /** Feeds in a matching document. Its row holds only distances and scores so far. */
  add(row: Row, scanned?: ScannedDocument): void {
    this.#total++;
    if (this.#early.load(row, scanned)) this.#pass(this.#stages[0], row);
  }

  /** Encodes a match with all its values, for pipelines of which a shard cannot run any step. */
  saveMatch(row: Row, scanned?: ScannedDocument): Value {
    this.#early.load(row, scanned);
    this.#complete(row);
    return chargeSent(this.meter, savedRow(row));
  }

  restoreMatch(saved: Value): Row {
    return restoredRow(chargeSent(this.meter, saved));
  }

  save(): Value {
    return [this.#total, this.#stages[0].collector.save((row) => this.#complete(row))];
  }

  merge(saved: Value): void {
    const [total, state] = sentList(saved);
    this.#total += sentNumber(total);
    this.#stages[0].collector.merge(state);
  }

  finish(): PipelineResult {
    let rows: readonly Row[] = [];
    this.#context.documents?.awaitValues?.();
    for (const stage of this.#stages) {
      for (const row of rows) this.#pass(stage, row);
      rows = stage.collector.rows();
      if (stage.collector instanceof Groups) this.#total = rows.length;
    }
    for (const row of rows) this.#complete(row);
    this.#context.documents?.awaitValues?.();
    return { total: this.#total, rows };
  }

  /** Writes a finished row as a map. The columns hide the fields of a whole hash that have the same name. */
  write({ values }: Row): void {
    const { columns, hashSlot } = this.#plan;
    const pairs: Value[] = [];
    this.meter.work(columns.size * STEP_NS);
    for (const [name, slot] of columns)
      if (values[slot] !== undefined) pairs.push(name, values[slot]);
    const hash = hashSlot === null ? undefined : values[hashSlot];
    for (let at = 0; isList(hash) && at + 1 < hash.length; at += 2) {
      const slot = columns.get(hash[at] as string);
      if (slot === undefined || values[slot] === undefined) pairs.push(hash[at], hash[at + 1]);
    }
    this.#context.reply.map(pairs.length / 2);
    for (const value of pairs) this.#writeValue(value);
  }

  #writeValue(value: Value): void {
    const { reply } = this.#context;
    this.meter.work(WALK_NS);
    if (value === null) reply.nullBulk();
    else if (isList(value)) {
      reply.array(value.length);
      for (const element of value) this.#writeValue(element);
    } else if (typeof value === "string") {
      this.meter.work(2 * bytesOf(value));
      reply.bulk(Buffer.from(value, "latin1"));
    } else {
      if (!Number.isSafeInteger(value)) this.meter.work(NUMBER_TEXT_NS);
      reply.bulkText(numberText(value));
    }
  }

  #pass({ transforms, collector }: Stage, row: Row): void {
    this.meter.work(ROW_NS + transforms.length * STEP_NS);
    if (transforms.every((transform) => transform(row))) collector.add(row);
    else this.#total--;
    this.meter.endRow();
  }

  #complete(row: Row): void {
    if (row.key !== null && this.#plan.lateLoads.length > 0) {
      const bytes = bytesOfAll(row.values);
      this.#late.load(row);
      this.meter.hold(bytesOfAll(row.values) - bytes);
    }
    this.meter.endRow();
  }
}
