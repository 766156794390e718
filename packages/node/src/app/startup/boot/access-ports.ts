/** The ACL operations that the state machine needs, bound to this version's command table. */
import { createUserTable, KeyAccess } from "@ferrite/acl";
import {
  AccessRequestFiller,
  newAccessRequest,
} from "../../../security/authorization/request-filler.ts";
import { commandCatalogue } from "../../../engine/commands/registry/catalogue.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { AccessPorts } from "../../../engine/state-machine/write-check.ts";

export function accessPorts(table: CommandTable): AccessPorts {
  const catalogue = commandCatalogue(table);
  const filler = new AccessRequestFiller(catalogue);
  const request = newAccessRequest();
  return {
    newUsers: () => createUserTable(catalogue),
    evaluate: (user, command, argv, database) => {
      filler.fill(command, argv, database, request);
      return user.check(request);
    },
    mayUsePrefixes: (user, command, prefixes, access) =>
      user.mayUsePrefixes(catalogue.idOf(command), prefixes, access),
    writableKeys: (user, command, database) =>
      user.keyFilter(database, KeyAccess.Write, catalogue.idOf(command)),
    mayGive: (user, name) => {
      const command = catalogue.find(name);
      return command === undefined ? user.isUnrestricted : user.mayRun(command.id);
    },
  };
}
