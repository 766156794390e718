import { z } from "zod";
import { HttpError } from "../http-error.ts";
import { route, type HttpRoute } from "./route.ts";

export const reloadCertificatesRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/reload-certificates",
  summary: "Read certificates, keys and tokens again",
  description:
    "As SIGHUP does. They are looked at by themselves, too; this answers when it is done, and says whether they are good.",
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
        valid_until_ms: z.int().describe("Unix time."),
      }),
    ),
  }),
  refusals: { 409: "Files are not good; those from before serve." },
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
