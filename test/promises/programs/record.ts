/**
 * Records a released version's public interface and the output of its sample programs.
 *
 *     node --conditions=@ferrite/source test/promises/programs/record.ts FOLDER [CHECKOUT]
 *
 * FOLDER is named after the commit and holds its programs and settings files. CHECKOUT is a compiled checkout of that
 * commit (default: this one).
 */
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { surveyCheckout } from "./survey.ts";

const [name = "", checkout = join(import.meta.dirname, "../../..")] = process.argv.slice(2);
if (!/^[\w.-]+$/.test(name)) throw new Error("name the commit: record.ts FOLDER [CHECKOUT]");
const release = join(import.meta.dirname, name);
const survey = await surveyCheckout(resolve(checkout), release);
// One space of indentation keeps the file below the repository's size limit.
writeFileSync(join(release, "recorded.json"), `${JSON.stringify(survey, null, 1)}\n`);
