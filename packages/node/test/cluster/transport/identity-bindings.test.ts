import { describe, expect, it } from "vitest";
import { IdentityBindings } from "../../../src/cluster/transport/handshake/identity-bindings.ts";

describe("S31, S32: a certificate name that matches an allowed pattern", () => {
  it("is bound to the first member that presents it", () => {
    const bindings = new IdentityBindings();
    expect(bindings.conflict("a", "dns:one")).toBeNull();
    bindings.bind("a", "dns:one");
    expect(bindings.conflict("a", "dns:one")).toBeNull();
    expect(bindings.conflict("b", "dns:one")).toMatch(/is that of "a", and "b" comes with it/);
    expect(bindings.conflict("b", "dns:two")).toBeNull();
  });

  it("stays bound to its member, which is refused if it later presents a different certificate name", () => {
    const bindings = new IdentityBindings();
    bindings.bind("a", "dns:one");
    expect(bindings.conflict("a", "dns:two")).toMatch(/was known by the name dns:one/);
  });

  it("is released when its member is removed", () => {
    const bindings = new IdentityBindings();
    bindings.bind("a", "dns:one");
    bindings.forget("b");
    bindings.forget("a");
    expect(bindings.conflict("b", "dns:one")).toBeNull();
    expect(bindings.conflict("a", "dns:two")).toBeNull();
  });
});
