/**
 * Recognizes failures in replies with status 200. S3 sends that status before it knows the outcome, and proxies send it with
 * their own pages. The SDK ignores a document's root element, so it would take an error for an empty listing or a confirmation.
 */
const ROOT_ELEMENT = /^\s*(?:<[?!][^>]*>\s*)*<([\w:.-]+)/;
const ERROR_CODE = /<Code>([\w.]{1,64})<\/Code>/;

/** Describes the error document or web page that begins with `text`. Returns null for any other body. */
export function reportedFailure(text: string): string | null {
  const root = ROOT_ELEMENT.exec(text)?.[1] ?? "";
  if (root.toLowerCase() === "html") return "S3 replied with a web page (status 200)";
  if (root !== "Error" && root !== "ErrorResponse") return null;
  return `S3 replied with the error ${ERROR_CODE.exec(text)?.[1] ?? "of an unknown kind"} (status 200)`;
}

/** Checks the whole body of a reply to the SDK's command `commandName`. Returns null if it is acceptable. */
export function replyFailure(commandName: string | undefined, text: string): string | null {
  const failure = reportedFailure(text);
  if (failure !== null || commandName !== "ListObjectsV2Command") return failure;
  // The root is `ListBucketResult` at AWS, and has similar names at some other stores.
  const isListing = /^(?:\w+:)?List/.test(ROOT_ELEMENT.exec(text)?.[1] ?? "");
  return isListing ? null : "S3 returned an incomplete listing: a reply has no list of objects";
}
