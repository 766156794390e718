import { AtRestError } from "../../../src/security/encryption-at-rest/errors.ts";

/** Returns the `AtRestError` that a promise rejects with. Throws if it resolves. */
export async function refusalOf(promise: Promise<unknown>): Promise<AtRestError> {
  try {
    await promise;
  } catch (error) {
    if (error instanceof AtRestError) return error;
    throw error;
  }
  throw new Error("it was not refused");
}
