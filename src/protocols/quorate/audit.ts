/** `quorate.v1.AuditService`. */

import { need } from '../../core/model/grant.js';
import type { Audit } from '../../server/audit/audit.js';
import { removedMembers } from '../../server/audit/removed-members.js';
import type { Access } from '../../server/call/access.js';
import { headerOf } from '../../server/call/header.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import { auditService } from '../../wire/proto/gen/quorate.js';

export function serveAudit(table: Handlers, audit: Audit): void {
  table.unary(auditService.list, (request, call) => {
    ifMayReadAudit(call, () => {
      call.after(audit.list(request), (page) =>
        call.reply({
          header: headerOf(call.replica, call.revision),
          recording: audit.isOn,
          ...page,
          removedMembers: removedMembers(call.machine, request),
        }),
      );
    });
  });
  table.unary(auditService.verify, ({ after, sinceMs }, call) => {
    call.require(need.audit);
    const verify = (): void =>
      call.after(audit.verifyNext(after, sinceMs), (file) =>
        call.reply({
          header: headerOf(call.replica, call.revision),
          recording: audit.isOn,
          ...file,
          findings: [...(file?.findings ?? [])],
        }),
      );
    call.readAt(undefined, verify);
  });
}

export function ifMayReadAudit(call: Access, step: () => void): void {
  call.require(need.audit);
  // No read barrier, which could fail: a partitioned member must still serve its local audit log.
  call.after(call.authenticator.catchUp(), () => {
    const denial = call.caller.denialOf(call.caller.needs);
    if (denial) throw denial;
    step();
  });
}
