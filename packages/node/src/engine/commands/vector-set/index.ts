/** The vector set family. */
import type { CommandSpec } from "../command.ts";
import { vadd } from "./vadd.ts";
import { vcard } from "./vcard.ts";
import { vdim } from "./vdim.ts";
import { vemb } from "./vemb.ts";
import { vgetattr } from "./vgetattr.ts";
import { vinfo } from "./vinfo.ts";
import { vismember } from "./vismember.ts";
import { vlinks } from "./vlinks.ts";
import { vrandmember } from "./vrandmember.ts";
import { vrange } from "./vrange.ts";
import { vrem } from "./vrem.ts";
import { vsetattr } from "./vsetattr.ts";
import { vsim } from "./vsim.ts";

export const vectorSetCommands: readonly CommandSpec[] = [
  vadd,
  vcard,
  vdim,
  vemb,
  vgetattr,
  vinfo,
  vismember,
  vlinks,
  vrandmember,
  vrange,
  vrem,
  vsetattr,
  vsim,
];
