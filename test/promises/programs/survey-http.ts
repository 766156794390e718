/** Collects the HTTP API from the node's OpenAPI document: request fields, response fields and statuses. */
import type { Facts, Surface } from "./surface.ts";

interface Schema {
  readonly properties?: Readonly<Record<string, unknown>>;
  readonly required?: readonly string[];
}

interface Body {
  readonly content?: Readonly<Record<string, { readonly schema: Schema }>>;
}

interface Operation {
  readonly parameters?: readonly { readonly name: string }[];
  readonly requestBody?: Body;
  readonly responses: Readonly<Record<string, Body>>;
}

interface Description {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
}

/** The earliest versions have no OpenAPI document. */
export async function surveyHttp(port: number): Promise<Surface> {
  const response = await fetch(`http://127.0.0.1:${port}/openapi.json`);
  if (response.status === 404) return {};
  const { paths } = (await response.json()) as Description;
  const found = Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, operation]): [string, Facts] => [
      `${method.toUpperCase()} ${path}`,
      factsOf(operation),
    ]),
  );
  return { "HTTP request": Object.fromEntries(found) };
}

function factsOf({ parameters = [], requestBody = {}, responses }: Operation): Facts {
  const requestSchema = requestBody.content?.["application/json"]?.schema;
  const responseContent = responses["200"]?.content ?? {};
  return {
    parameters: parameters.map(({ name }) => name),
    fields: Object.keys(requestSchema?.properties ?? {}),
    // Record the required fields as a string. A list would be allowed to grow, but an additional required field breaks old
    // programs.
    "required fields": (requestSchema?.required ?? []).toSorted().join(" "),
    statuses: Object.keys(responses),
    types: Object.keys(responseContent),
    "fields of answers": Object.keys(responseContent["application/json"]?.schema.properties ?? {}),
  };
}
