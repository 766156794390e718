// @ts-check
// `npm start` and `npm run ferrite`. The TypeScript is imported only after the check, because an older Node.js cannot load it.
import "./node-check.cjs";

void import("./setup/run-ferrite.ts");
