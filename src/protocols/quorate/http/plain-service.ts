import { instanceShare, withShare } from '../../../base/instance-checksum.js';
import { jsonList, jsonObject } from '../../../base/json-pieces.js';
import { prefixRange } from '../../../base/ranges.js';
import { encodeText } from '../../../base/steps.js';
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
    const instances: string[] = [];
    let checksum = 0;
    scan(
      call,
      prefix,
      (version) => {
        const instance = readInstance(version);
        if (onlyUsable && !isUsable(instance)) return;
        instances.push(JSON.stringify(shapeOf(instance)));
        checksum = withShare(checksum, instanceShare(instancePath(version.key), version.modRevision));
      },
      () => {
        const tag = `${instances.length}-${checksum.toString(16)}`;
        const pieces = jsonObject(
          { namespace, service },
          'instances',
          jsonList(instances, (json) => json),
        );
        call.inSteps(encodeText(pieces), (body) =>
          found({ tag, headers: { 'content-type': 'application/json' }, body }),
        );
      },
    );
  }).run();
}

function shapeOf(instance: Instance): object {
  const { id, address, port, ports, weight, zone, version, metadata, status, health } = instance;
  const names = { status: statusName(status), health: healthName(health), usable: isUsable(instance) };
  return { id, address, port, ports, weight, zone, version, metadata, ...names };
}
