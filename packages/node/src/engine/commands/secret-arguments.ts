/** The selectors for `secretsOf`. SLOWLOG and MONITOR show `(redacted)` in place of the selected arguments. */
import type { Argv } from "../resp/argv.ts";

/** Returns the indexes of a request's secret arguments. */
export type SecretsOf = (
  argv: Argv,
  isSecretSetting: (name: string) => boolean,
) => readonly number[];

const WITH_SECRETS = ["AUTH", "HELLO", "ACL", "CONFIG", "MIGRATE"];

/** Selects all arguments from `first` on. */
export function secretsFrom(first: number): SecretsOf {
  return (argv) => range(first, argv.count);
}

/** Selects the user name and password after each AUTH keyword. */
export const secretsAfterAuth: SecretsOf = (argv) => {
  const secrets: number[] = [];
  for (let index = 1; index < argv.count; index++) {
    if (!argv.isWord(index, "AUTH")) continue;
    secrets.push(...range(index + 1, Math.min(index + 3, argv.count)));
    index += 2;
  }
  return secrets;
};

/**
 * Selects CONFIG SET's values for secret settings, and for unknown names, which may be misspelled secret settings. It also selects
 * every argument with credentials.
 */
export const secretSettings: SecretsOf = (argv, isSecretSetting) =>
  range(2, argv.count).filter(
    (index) =>
      (index % 2 === 1 && isSecretSetting(argv.latin1(index - 1))) ||
      hasCredentials(argv.latin1(index)),
  );

/** Whether the text may be a URL with a password, or with a token in its query. It need not be a valid URL. */
export function hasCredentials(text: string): boolean {
  const colon = text.indexOf(":");
  return colon >= 0 && (text.includes("@", colon) || text.includes("?", colon));
}

/** For commands that quote another request at argument `at`: selects its arguments if that command can carry secrets. */
export function secretsOfQuoted(at: number): SecretsOf {
  return (argv) => {
    const isSecret = at < argv.count && WITH_SECRETS.some((word) => argv.isWord(at, word));
    return isSecret ? range(at + 1, argv.count) : [];
  };
}

function range(from: number, to: number): number[] {
  return Array.from({ length: Math.max(0, to - from) }, (_, index) => from + index);
}
