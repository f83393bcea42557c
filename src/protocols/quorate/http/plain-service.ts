import { instanceShare, withShare } from '../../../base/instance-checksum.js';
import { prefixRange } from '../../../base/ranges.js';
import { need } from '../../../core/model/grant.js';
import { isUsable } from '../../../core/model/instance.js';
import { healthName, statusName } from '../../../core/model/instance-status.js';
import { instancePath, servicePrefix } from '../../../core/model/registry-keys.js';
import { checkNamespace, checkServiceName } from '../../../core/model/validate.js';
import type { HttpCall } from '../../../server/http/http-call.js';
import { scan } from '../../../server/paging/scan.js';
import { noteReader } from '../../../server/registry/note-reader.js';
import { readInstance } from '../../../server/registry/stored-instance.js';
import type { Instance } from '../../../wire/proto/gen/quorate.js';
import { ConditionalRead, checkQuery, flagOf } from './conditional-read.js';

/**
 * `GET /api/v1/services/NAMESPACE/SERVICE`: lists a service's instances. `?usable` lists only the instances that may
 * receive traffic.
 */
export function onService(call: HttpCall): void {
  const { namespace = '', service = '' } = call.values;
  checkNamespace(namespace);
  checkServiceName(service);
  checkQuery(call.query, ['usable']);
  const onlyUsable = flagOf(call.query, 'usable');
  call.require(need.service('read', namespace, service));
  noteReader(
    call.caller,
    { namespace, service },
    { protocol: 'HTTP', pollMs: 'observed', waits: call.query.has('wait') },
  );
  const prefix = servicePrefix(namespace, service);
  new ConditionalRead(call, [prefixRange(prefix)], undefined, (_machine, found) => {
    const instances: object[] = [];
    let checksum = 0;
    scan(
      call,
      prefix,
      (version) => {
        const instance = readInstance(version);
        if (onlyUsable && !isUsable(instance)) return;
        instances.push(shapeOf(instance));
        checksum = withShare(checksum, instanceShare(instancePath(version.key), version.modRevision));
      },
      () =>
        found({
          tag: `${instances.length}-${checksum.toString(16)}`,
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify({ namespace, service, instances }),
        }),
    );
  }).run();
}

function shapeOf(instance: Instance): object {
  const { id, address, port, ports, weight, zone, version, metadata, status, health } = instance;
  const names = { status: statusName(status), health: healthName(health), usable: isUsable(instance) };
  return { id, address, port, ports, weight, zone, version, metadata, ...names };
}
