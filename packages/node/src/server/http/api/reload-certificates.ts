import { z } from "zod";
import { HttpError } from "../http-error.ts";
import { route, type HttpRoute } from "./route.ts";

export const reloadCertificatesRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/reload-certificates",
  summary: "Reload certificates, keys and tokens",
  description:
    "Equivalent to SIGHUP. The node also reloads changed files automatically; this request " +
    "waits for the reload and reports whether the files are valid.",
  scopes: ["admin"],
  command: "config|set",
  answer: z.object({
    status: z.literal("ok"),
    certificates: z.array(
      z.object({
        use: z.enum(["clients", "peers", "syslog"]),
        changed: z.boolean(),
        subject: z.string(),
        serial: z.string(),
        valid_until_ms: z.int().describe("Expiry as Unix time in milliseconds."),
      }),
    ),
  }),
  refusals: { 409: "The files are invalid; the previous ones remain in use." },
  run: async ({ node }) => {
    const reloaded = await node.reloadFiles();
    if (reloaded.refusals.length > 0) throw new HttpError(409, reloaded.refusals.join("; "));
    const certificates = reloaded.certificates.map(({ health, hasChanged }) => ({
      use: health.use,
      changed: hasChanged,
      subject: health.subject,
      serial: health.serial,
      valid_until_ms: health.validUntilMs,
    }));
    return { status: "ok", certificates } as const;
  },
});
