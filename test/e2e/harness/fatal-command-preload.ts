/** Loaded into a node: the script `return redis.sha1hex('fatal')` kills the process at once, as a segmentation fault would. */
import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";

crypto.hash = new Proxy(crypto.hash, {
  apply(hash, self, input: [string, Uint8Array]): unknown {
    if (Buffer.from(input[1]).toString() === "fatal") process.kill(process.pid, "SIGKILL");
    return Reflect.apply(hash, self, input);
  },
});
syncBuiltinESMExports();
