/** Allocates file space that reads as zeros without writing it. Node.js has no call for that, so this uses fallocate(2) of Linux. */
import { constants } from "node:os";
import { getSystemErrorName } from "node:util";

/** See `FileHandle.allocate`. */
export type Allocate = (descriptor: number, startBytes: number, endBytes: number) => boolean;

const FALLOC_FL_ZERO_RANGE = 0x10;
/** The errors with which a file system, a kernel or a sandbox declines the call. The caller then writes zeros. */
const UNSUPPORTED: ReadonlySet<number> = new Set(
  (["EOPNOTSUPP", "ENOSYS", "EINVAL", "ENODEV", "EPERM"] as const).map(
    (name) => constants.errno[name],
  ),
);

/** Returns null on other systems, and if an option of Node.js forbids `node:ffi`. */
export function spaceAllocation(): Allocate | null {
  const ffi = process.platform === "linux" ? process.getBuiltinModule("node:ffi") : undefined;
  if (ffi === undefined || ("permission" in process && !process.permission.has("ffi"))) return null;
  const { fallocate, __errno_location: errnoLocation } = ffi.dlopen(null, {
    fallocate: { arguments: ["i32", "i32", "i64", "i64"], return: "i32" },
    __errno_location: { arguments: [], return: "pointer" },
  }).functions;
  const errnoAddress = errnoLocation();
  return (descriptor, startBytes, endBytes) => {
    const range = [BigInt(startBytes), BigInt(endBytes - startBytes)] as const;
    if (fallocate(descriptor, FALLOC_FL_ZERO_RANGE, ...range) === 0) return true;
    const errno = ffi.getInt32(errnoAddress);
    if (UNSUPPORTED.has(errno)) return false;
    // libuv has no name for a full quota.
    const code = errno === constants.errno.EDQUOT ? "EDQUOT" : getSystemErrorName(-errno);
    throw Object.assign(new Error(`${code}: fallocate failed`), { code, errno: -errno });
  };
}
