import { hash } from 'node:crypto';
import { encodeText } from '../../../base/async/steps.js';
import { jsonList, jsonObject } from '../../../base/json/json-pieces.js';
import { prefixRange } from '../../../base/ranges.js';
import { instanceShare, withShare } from '../../../base/registry/instance-checksum.js';
import { need } from '../../../core/model/grant.js';
import { isUsable } from '../../../core/model/instance.js';
import { instancePath, servicePrefix, settingsKey } from '../../../core/model/registry-keys.js';
import { checkLabel, checkNamespace, checkServiceName, invalidField } from '../../../core/model/validate.js';
import type { HttpCall } from '../../../server/http/http-call.js';
import { scan } from '../../../server/paging/scan.js';
import { noteReader } from '../../../server/registry/note-reader.js';
import { readInstance } from '../../../server/registry/stored-instance.js';
import type { Instance } from '../../../wire/proto/gen/quorate.js';
import { serviceSettings } from '../service.js';
import { balancedList, endpointOf } from './balanced-list.js';
import { ConditionalRead, checkQuery, flagOf } from './conditional-read.js';

/**
 * `GET /api/v1/services/NAMESPACE/SERVICE`: lists a service's instances. `?usable` lists only the usable ones, and
 * `?balanced` those that get the caller's requests, with their shares.
 */
export function onService(call: HttpCall): void {
  const { namespace = '', service = '' } = call.values;
  checkNamespace(namespace);
  checkServiceName(service);
  checkQuery(call.query, ['usable', 'balanced', 'zone']);
  const onlyUsable = flagOf(call.query, 'usable');
  const isBalanced = flagOf(call.query, 'balanced');
  const zone = call.query.get('zone');
  if (isBalanced && onlyUsable) throw invalidField('balanced', 'must not be set together with usable');
  if (zone !== null && !isBalanced) throw invalidField('zone', 'requires the balanced parameter');
  checkLabel(zone ?? '', 'zone');
  call.require(need.service('read', namespace, service));
  noteReader(
    call.caller,
    { namespace, service },
    { protocol: 'HTTP', pollMs: 'observed', waits: call.query.has('wait') },
  );
  if (isBalanced) readBalanced(call, namespace, service, zone ?? '');
  else readList(call, namespace, service, onlyUsable);
}

function readBalanced(call: HttpCall, namespace: string, service: string, zone: string): void {
  const prefix = servicePrefix(namespace, service);
  const ranges = [prefixRange(prefix), { key: settingsKey(namespace, service), end: undefined }];
  new ConditionalRead(call, ranges, undefined, (machine, found) => {
    const settings = serviceSettings(machine, namespace, service);
    const all: Instance[] = [];
    scan(
      call,
      prefix,
      (version) => void all.push(readInstance(version)),
      () => {
        const body = JSON.stringify({ namespace, service, instances: [...balancedList(all, settings, zone)] });
        found({ tag: hash('sha256', body).slice(0, 24), headers: { 'content-type': 'application/json' }, body });
      },
    );
  }).run();
}

function readList(call: HttpCall, namespace: string, service: string, onlyUsable: boolean): void {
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
        instances.push(JSON.stringify(endpointOf(instance)));
        checksum = withShare(checksum, instanceShare(instancePath(version.key), version.modRevision));
      },
      () => {
        const tag = `${instances.length}-${checksum.toString(16)}`;
        const pieces = jsonObject(
          { namespace, service },
          'instances',
          jsonList(instances, (json) => json),
        );
        call.inSteps(encodeText(pieces, call.claim), (body) =>
          found({ tag, headers: { 'content-type': 'application/json' }, body }),
        );
      },
    );
  }).run();
}
