import {
  chmodSync,
  lchownSync,
  mkdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import {
  readTrustedFile,
  TRUSTED_LINKS_MAX,
} from "../../../src/security/authorization/trusted-file.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const isRoot = process.geteuid?.() === 0;
const NOBODY = 65_534;

/**
 * Creates a directory in the layout in which Kubernetes mounts a secret. `replace` updates its contents by swapping a symlink, as
 * the kubelet does.
 */
function mountedFolder(text: string): {
  file: string;
  folder: string;
  readonly replace: (text: string) => void;
} {
  const folder = temporaryDirectory();
  let round = 0;
  const replace = (contents: string): void => {
    const before = `..2026_${round}`;
    const data = `..2026_${++round}`;
    mkdirSync(join(folder, data));
    writeFileSync(join(folder, data, "users.acl"), contents, { mode: 0o440 });
    symlinkSync(data, join(folder, "..data_tmp"));
    renameSync(join(folder, "..data_tmp"), join(folder, "..data"));
    rmSync(join(folder, before), { recursive: true, force: true });
  };
  replace(text);
  symlinkSync("..data/users.acl", join(folder, "users.acl"));
  return { file: join(folder, "users.acl"), folder, replace };
}

async function read(path: string): Promise<string | undefined> {
  return (await readTrustedFile(path, 100))?.toString();
}

describe("A trusted access control file behind symlinks", () => {
  test("is read as Kubernetes mounts it, also after the folder is swapped", async () => {
    const { file, replace } = mountedFolder("one");
    expect(await read(file)).toBe("one");
    replace("two");
    expect(await read(file)).toBe("two");
  });

  test("is read while the folder is swapped repeatedly", async () => {
    const { file, replace } = mountedFolder("0");
    const reads = Promise.all(Array.from({ length: 50 }, () => read(file)));
    for (let round = 1; round <= 20; round++) {
      replace(`${round}`);
      await new Promise(setImmediate);
    }
    for (const text of await reads) expect(text).toMatch(/^\d+$/);
  });

  test("(F59) is not read if others can redirect a link in its path", async () => {
    const { file, folder } = mountedFolder("secret");
    chmodSync(folder, 0o777);
    await expect(read(file)).rejects.toMatchObject({
      code: "ACL_FILE_REFUSED",
      message:
        `${file} cannot be read: it is a symbolic link that others can redirect: they may ` +
        `write to ${folder}`,
    });
    // In a directory with the sticky bit, only an entry's owner can replace the entry.
    chmodSync(folder, 0o1777);
    expect(await read(file)).toBe("secret");
  });

  test.runIf(isRoot)("(F59) is not read through a link that another user owns", async () => {
    const { file } = mountedFolder("secret");
    lchownSync(file, NOBODY, NOBODY);
    await expect(read(file)).rejects.toThrow(
      `it is a symbolic link that user ${NOBODY} has made (${file})`,
    );
  });

  test("(F59) is not read if others may write the link's target", async () => {
    const { file, folder } = mountedFolder("secret");
    chmodSync(join(folder, "..data/users.acl"), 0o666);
    await expect(read(file)).rejects.toThrow("its group or others may write it");
  });

  test("(F59) is refused, not treated as missing, if a link is dangling or cyclic", async () => {
    const folder = temporaryDirectory();
    symlinkSync("gone", join(folder, "users.acl"));
    await expect(read(join(folder, "users.acl"))).rejects.toThrow(
      `it is a symbolic link to ${join(folder, "gone")}, which does not exist`,
    );
    symlinkSync("circle", join(folder, "circle"));
    await expect(read(join(folder, "circle"))).rejects.toThrow(
      `that leads through more than ${TRUSTED_LINKS_MAX} others`,
    );
  });
});
