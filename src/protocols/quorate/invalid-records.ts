/** The `quorate.v1.ClusterService` RPCs that list and delete invalid records. */
import { keyBytes, keyOfText } from '../../base/ids.js';
import { need } from '../../core/model/grant.js';
import { headerOf } from '../../server/call/header.js';
import type { RecordScan } from '../../server/call/record-scan.js';
import { transact } from '../../server/call/record-txn.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import { clusterService } from '../../wire/proto/gen/quorate.js';

const maxListed = 1_000;

export function serveInvalidRecords(table: Handlers, scan: RecordScan): void {
  table.unary(clusterService.listInvalidRecords, (_request, call) => {
    call.require(need.admin);
    call.readAt(undefined, () =>
      call.after(scan.list(), (records) =>
        call.reply({
          header: headerOf(call.replica, call.revision),
          records: records
            .slice(0, maxListed)
            .map(({ key, problem, unusable }) => ({ key: keyBytes(key).toString(), problem, unusable })),
          total: records.length,
        }),
      ),
    );
  });
  table.unary(clusterService.deleteInvalidRecord, ({ key }, call) => {
    call.require(need.admin);
    transact(
      call,
      (txn) => scan.remove(txn, keyOfText(key)),
      (deleted, revision) => call.reply({ header: headerOf(call.replica, revision), deleted }),
    );
  });
}
