import type { CommandSpec } from "../command.ts";
import { vadd } from "./vadd.ts";
import { vcard, vdim, vinfo } from "./info-commands.ts";
import { vemb, vgetattr, vismember, vrem, vsetattr } from "./element-commands.ts";
import { vlinks } from "./vlinks.ts";
import { vrandmember } from "./vrandmember.ts";
import { vrange } from "./vrange.ts";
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
